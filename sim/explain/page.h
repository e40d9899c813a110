// The page that explains a run: one self-contained HTML file, built from sim/explain/page.
// `replay`: the command that repeats the run.
#pragma once

#include <string>
#include <string_view>

#include "sim/explain/recorder.h"
#include "sim/run/run.h"

namespace drumlin::sim {

// `replay`: the command that repeats the run.
std::string page_of(const Recorder& run, const Report& report, const std::string& replay);

// The recording as JSON, for `load()` of the page's data.js.
std::string data_of(const Recorder& run, const Report& report, const std::string& replay);

// The template of parts.h with this name. Each line "/* FILE */" is replaced by that part, and
// "/* data */" by `data`, which is JSON.
std::string assembled(std::string_view html, const std::string& data);

}  // namespace drumlin::sim
