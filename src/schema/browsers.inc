// What the console and other pages ask for. schema.h explains the rows.

ANSWER(Session, "",
  MEMBER(std::string, user)
  MEMBER(bool, root)
  MEMBER(std::string, tenant)
  MEMBER(Strings, admin, "The caller's admin actions.")
  OPTIONAL(WallTime, expires, "Unless the caller has sent a lasting key.")
  OPTIONAL(std::string, csrf_token, "With a cookie: the value for `x-drumlin-csrf`."))

ANSWER(Provider, "",
  MEMBER(std::string, name)
  MEMBER(std::string, url))

ANSWER(ProviderList, "",
  MEMBER(std::vector<Provider>, providers))

ANSWER(LifecyclePreview, "",
  MEMBER(uint64_t, examined)
  MEMBER(uint64_t, objects, "Current versions that are due.")
  MEMBER(uint64_t, object_bytes)
  MEMBER(uint64_t, versions, "Older versions that are due, and not locked.")
  MEMBER(uint64_t, version_bytes)
  MEMBER(uint64_t, later, "Those of both kinds that are not due yet.")
  MEMBER(bool, versioned, "Versioning is enabled, so expired objects stay as older versions.")
  OPTIONAL(std::string, next,
    "Unless all keys are counted. Send it as `after`, and add the counts."))

ANSWER(Link, "",
  MEMBER(std::string, url)
  MEMBER(WallTime, expires))
