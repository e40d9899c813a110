#include "bodies/log/file_table.h"

#include <utility>

namespace drumlin::bodies {

FileTable::FileTable(std::span<const File> files) {
  std::map<uint32_t, Page> pages;
  for (const File& file : files)
    pages[file->header.number / kPage].emplace(file->header.number, file);
  for (auto& [index, page] : pages)
    pages_.emplace(index, std::make_shared<const Page>(std::move(page)));
}

FileTable::File FileTable::find(uint32_t number) const {
  const auto page = pages_.find(number / kPage);
  if (page == pages_.end()) return nullptr;
  const auto file = page->second->find(number);
  return file == page->second->end() ? nullptr : file->second;
}

std::vector<uint32_t> FileTable::numbers_after(uint32_t number, size_t max) const {
  std::vector<uint32_t> out;
  for (auto page = pages_.lower_bound(number / kPage); page != pages_.end(); ++page) {
    for (auto file = page->second->upper_bound(number); file != page->second->end(); ++file) {
      if (out.size() == max) return out;
      out.push_back(file->first);
    }
  }
  return out;
}

FileTable FileTable::with(uint32_t number, File file) const {
  FileTable out = *this;
  std::shared_ptr<const Page>& slot = out.pages_[number / kPage];
  Page page = slot == nullptr ? Page() : *slot;
  if (file == nullptr) {
    page.erase(number);
  } else {
    page.insert_or_assign(number, std::move(file));
  }
  slot = std::make_shared<const Page>(std::move(page));
  if (slot->empty()) out.pages_.erase(number / kPage);
  return out;
}

}  // namespace drumlin::bodies
