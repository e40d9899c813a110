// The table of operations in docs/S3.md, made from the table by which requests are routed (routes.cpp).
#pragma once

#include <string>

namespace drumlin::s3 {

// In Markdown, with links as from docs/S3.md.
std::string operations_table();

}  // namespace drumlin::s3
