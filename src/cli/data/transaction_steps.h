// Describes the steps of a transaction for readers who do not know two-phase commit.
#pragma once

#include <boost/json/array.hpp>
#include <string>

namespace drumlin::cli {

// `steps` comes from the API's response. Throws Boost.JSON's exceptions if it is malformed.
std::string describe_steps(const boost::json::array& steps);

}  // namespace drumlin::cli
