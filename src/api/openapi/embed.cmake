# Writes OUT, which defines api::description_files(), from the JSON files in this folder.
set(rows "")
file(GLOB paths ${CMAKE_CURRENT_LIST_DIR}/*.json)
foreach(path IN LISTS paths)
  get_filename_component(name ${path} NAME_WE)
  file(READ ${path} text)
  string(APPEND rows "    {\"${name}\", R\"description(${text})description\"},\n")
endforeach()
file(WRITE ${OUT} "// Made by embed.cmake.
#include \"api/openapi/document.h\"

namespace drumlin::api {

constexpr DescriptionFile kDescriptionFiles[] = {
${rows}};

std::span<const DescriptionFile> description_files() {
  return kDescriptionFiles;
}

}  // namespace drumlin::api
")
