// The daemon's options for jemalloc, which reads this symbol. MALLOC_CONF overrides them.

// Each arena keeps freed pages for itself. With the default of four arenas per processor, the peak
// memory of a large request grows with the number of threads that work on it.
extern "C" {
extern const char* const malloc_conf = "narenas:1";
}
