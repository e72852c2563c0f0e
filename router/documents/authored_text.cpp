#include "router/documents/authored_text.hpp"

namespace troupe::router {

namespace {

constexpr auto author_mark = std::string_view{"#by "};

} // namespace

std::string with_author_line(const authored_text& x) {
  auto author = x.author;
  std::erase_if(author, [](unsigned char c) { return c < ' '; });
  return author.empty() ? x.text : std::string{author_mark} + author + '\n' + x.text;
}

authored_text split_author(std::string_view joined) {
  const auto end = joined.find('\n');
  if (!joined.starts_with(author_mark) || end == std::string_view::npos)
    return {{}, std::string{joined}};
  return {
    std::string{joined.substr(author_mark.size(), end - author_mark.size())},
    std::string{joined.substr(end + 1)}};
}

} // namespace troupe::router
