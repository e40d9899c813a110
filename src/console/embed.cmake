# Writes OUT, which defines console::assets(), from the text files below ASSETS and the modules below PREACT.
set(rows "")
function(embed folder pattern prefix)
  file(GLOB_RECURSE names RELATIVE ${folder} ${folder}/${pattern})
  foreach(name IN LISTS names)
    file(READ ${folder}/${name} text)
    if(prefix)  # browsers need the extension that Preact's imports leave out
      string(REGEX REPLACE "from '(\\.[^']*)'" "from '\\1.js'" text "${text}")
    endif()
    string(SHA256 hash "${text}")
    string(SUBSTRING ${hash} 0 16 hash)
    string(APPEND rows "    {\"${prefix}${name}\", \"\\\"${hash}\\\"\", R\"drumlin_asset(${text})drumlin_asset\"sv},\n")
  endforeach()
  set(rows "${rows}" PARENT_SCOPE)
endfunction()
embed(${ASSETS} * "")
embed(${PREACT} *.js preact/)
file(WRITE ${OUT} "// Made by embed.cmake.
#include \"console/assets.h\"

namespace drumlin::console {

// With these literals the compiler need not count the bytes, which exceeds clang's limit of steps.
using namespace std::string_view_literals;

constexpr Asset kAssets[] = {
${rows}};

std::span<const Asset> assets() {
  return kAssets;
}

}  // namespace drumlin::console
")
