// Indexes, and what they find. schema.h explains the rows.

ANSWER(SearchHit, "",
  MEMBER(std::string, key)
  MEMBER(NumberOrText, field, "Its value in the ordering index.")
  MEMBER(uint64_t, version)
  MEMBER(uint64_t, size)
  MEMBER(WallTime, modified)
  OPTIONAL(std::string, etag, "Of an S3 object."))

ANSWER(SearchPage, "",
  MEMBER(std::vector<SearchHit>, objects)
  OPTIONAL(std::string, next, "`after` for the next page."))

ANSWER(SearchIndex, "",
  MEMBER(std::string, name)
  MEMBER(std::string, field)
  MEMBER(std::string, type, "string or number.")
  MEMBER(std::string, order, "ascending or descending.")
  MEMBER(bool, ready))

ANSWER(IndexList, "",
  MEMBER(std::vector<SearchIndex>, indexes))
