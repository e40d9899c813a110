#include "sim/cli/mutant.h"

#include <dlfcn.h>
#include <elf.h>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <string_view>
#include <vector>

namespace drumlin::sim {
namespace {

// The symbols that a loaded library defines or needs.
class Symbols {
 public:
  explicit Symbols(const link_map& library) {
    for (const ElfW(Dyn)* entry = library.l_ld; entry->d_tag != DT_NULL; ++entry) {
      const auto* const at = reinterpret_cast<const void*>(entry->d_un.d_ptr);
      if (entry->d_tag == DT_SYMTAB) symbols_ = static_cast<const ElfW(Sym)*>(at);
      if (entry->d_tag == DT_STRTAB) names_ = static_cast<const char*>(at);
      if (entry->d_tag == DT_HASH) count_ = static_cast<const uint32_t*>(at)[1];  // nchain
    }
  }
  // Names of the functions that the library defines.
  std::vector<const char*> functions() const {
    std::vector<const char*> out;
    for (uint32_t i = 0; i < count_; ++i) {
      const ElfW(Sym)& symbol = symbols_[i];
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_shndx != SHN_UNDEF)
        out.push_back(names_ + symbol.st_name);
    }
    return out;
  }

 private:
  const ElfW(Sym) * symbols_ = nullptr;
  const char* names_ = nullptr;
  uint32_t count_ = 0;
};

#if defined(__x86_64__)
constexpr bool kHasJump = true;
#else
constexpr bool kHasJump = false;
#endif

// jmp *0(%rip), and the address that it reads
constexpr std::array<unsigned char, 6> kJump = {0xff, 0x25, 0, 0, 0, 0};
constexpr size_t kJumpBytes = kJump.size() + sizeof(void*);
constexpr uintptr_t kAlignment = 16;  // of functions, so even the shortest has room for the jump

// The compiler does not align functions that it takes for cold.
bool has_room_for_jump(const void* function) {
  if (reinterpret_cast<uintptr_t>(function) % kAlignment == 0) return true;
  Dl_info info{};
  void* symbol = nullptr;
  return dladdr1(function, &info, &symbol, RTLD_DL_SYMENT) != 0 && symbol != nullptr &&
         static_cast<const ElfW(Sym)*>(symbol)->st_size >= kJumpBytes;
}

Status redirect(void* from, const void* to) {
  const auto address = reinterpret_cast<uintptr_t>(from);
  if (!has_room_for_jump(from))
    return {Code::kUnsupported, "a function is too short to be replaced"};
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  const uintptr_t begin = address / page * page;
  if (mprotect(reinterpret_cast<void*>(begin), address + kJumpBytes - begin,
               PROT_READ | PROT_WRITE | PROT_EXEC) != 0) {
    return {Code::kUnsupported, "the program's code cannot be changed"};
  }
  auto* const bytes = static_cast<unsigned char*>(from);
  std::memcpy(bytes, kJump.data(), kJump.size());
  std::memcpy(bytes + kJump.size(), &to, sizeof(to));
  return {};
}

}  // namespace

Status plant(const std::string& library) {
  if (!kHasJump) return {Code::kUnsupported, "bugs can be planted only on an x86 processor"};
  void* const changed = dlopen(library.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (changed == nullptr) return {Code::kInvalidArgument, dlerror()};
  void* const program = dlopen(nullptr, RTLD_NOW);
  link_map* loaded = nullptr;
  if (program == nullptr || dlinfo(changed, RTLD_DI_LINKMAP, &loaded) != 0)
    return {Code::kInvalidArgument, dlerror()};
  size_t redirected = 0;
  for (const char* name : Symbols(*loaded).functions()) {
    // Standard library templates are identical in both, and may be running right now.
    if (std::string_view(name).find("7drumlin") == std::string_view::npos) continue;
    void* const from = dlsym(program, name);
    const void* const to = dlsym(changed, name);
    if (from == nullptr || from == to) continue;
    DRUMLIN_TRY(redirect(from, to));
    ++redirected;
  }
  if (redirected == 0) {
    return {Code::kInvalidArgument, library + " has no function of this program"};
  }
  return {};
}

}  // namespace drumlin::sim
