// XML as the S3 API uses it: the namespace of responses, and errors for the bodies of requests.
#pragma once

#include <string_view>

#include "s3/protocol/errors.h"
#include "s3/protocol/xml_shapes.h"
#include "xml/writer.h"

namespace drumlin::s3 {

inline constexpr std::string_view kNamespace = "http://s3.amazonaws.com/doc/2006-03-01/";

// Parses a body that must match xml_shape(root). kMalformedXml says what is wrong. Missing elements
// are not detected.
Outcome<XmlElement> read_xml(std::string_view body, std::string_view root);

// A time in a listing. Amazon's are whole seconds, as in headers, and MinIO's have milliseconds.
void listed_time(const XmlNode& node, std::string_view name, WallTime time, bool milliseconds);

// kMalformedXml: Amazon's message, followed by `why`.
Error malformed_xml(std::string_view why);

// Writes what was read, with the changes that were made to it.
void copy_children(const XmlElement& from, const XmlNode& to);

}  // namespace drumlin::s3
