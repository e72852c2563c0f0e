/// An app with rows and a table, which lists them and its entities.
#pragma once

#include <chrono>
#include <string>

#include <archive.troupe.h>

namespace troupe::archive_test {

using namespace std::chrono_literals;
using archive::Page;
using archive::Request;
using archive::Sheet;

inline Page page_of(const page<listed<Sheet>>& x) {
  auto made = Page{};
  for (const auto& each : x.items) {
    auto& sheet = *made.add_sheets();
    sheet.set_key(each.key);
    sheet.set_number(each.value.number());
  }
  made.set_next(x.next);
  return made;
}

inline Page page_of(const page<std::string>& x) {
  auto made = Page{};
  for (const auto& key : x.items) {
    auto& sheet = *made.add_sheets();
    sheet.set_key(key);
    sheet.set_number(1);
  }
  made.set_next(x.next);
  return made;
}

class folder final : public archive::Folder {
  result<Page> Use(const Request& x) override {
    for (const auto& each : x.changes()) {
      if (each.number() == 0)
        sheets_.erase(each.key());
      else
        sheets_.put(each.key(), each);
      others_.put(each.key(), each);
      cover_.change().set_key(x.name());
      cover_.change().set_number(cover_->number() + 1);
    }
    if (x.count() == 0)
      co_return Page{};
    const auto found = co_await sheets_.list(x.prefix(), x.cursor(), x.count());
    co_return page_of(found);
  }
  result<Page> Erase(const Request&) override {
    erase();
    return Page{};
  }
  result<Page> Expire(const Request&) override {
    set_expiry(troupe::in(5s));
    return Page{};
  }
  result<Page> ListTable(const Request& x) override {
    const auto found = co_await table_.list(x.prefix());
    co_return page_of(found);
  }

  state<Sheet> cover_{*this}; // Counts the changes.
  rows<Sheet> sheets_{*this, "sheet"};
  rows<Sheet> others_{*this, "sheets"};
  table<Sheet> table_{*this, "sheet"};
};

class sheet_index final : public archive::Index {
  result<Page> Use(const Request& x) override {
    for (const auto& each : x.changes()) {
      if (each.number() == 0)
        co_await table_.erase(each.key());
      else
        co_await table_.put(each.key(), each);
    }
    if (x.count() == 0)
      co_return Page{};
    const auto found = co_await table_.list(x.prefix(), x.cursor(), x.count());
    co_return page_of(found);
  }
  result<Page> Folders(const Request& x) override {
    const auto found = co_await folders_.keys(x.cursor(), x.count());
    co_return page_of(found);
  }

  table<Sheet> table_{*this, "sheet"};
  archive::Folder::client folders_{*this};
};

inline app archive_app() {
  auto made = app{"archive"};
  made.serve<folder>().serve<sheet_index>();
  return made;
}

} // namespace troupe::archive_test
