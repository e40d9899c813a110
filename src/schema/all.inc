// The rows of all answers, each after those that it contains. Its includer defines the macros.
#include "schema/remotes.inc"
#include "schema/site.inc"
#include "schema/storage.inc"
#include "schema/node.inc"
#include "schema/cluster.inc"
#include "schema/users.inc"
#include "schema/usage.inc"
#include "schema/access.inc"
#include "schema/browsers.inc"
#include "schema/search.inc"
#include "schema/changes.inc"
#include "schema/steps.inc"
#undef ANSWER
#undef MEMBER
#undef ADDED
#undef OPTIONAL
