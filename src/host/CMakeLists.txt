drumlin_room(NAME host DEPS base runtime observe EXCEPT processor_check.cpp LIBS Threads::Threads)
add_library(processor_check OBJECT processor_check.cpp)

# The one room with threads: clang proves its locking (mutex.h).
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  target_compile_options(drumlin_host PRIVATE -Wthread-safety)
endif()
