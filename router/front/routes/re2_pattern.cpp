#include "router/front/routes/re2_pattern.hpp"

#include <string>

#include <re2/re2.h>

namespace troupe::router {

expected<text_pattern> text_pattern::compile(std::string_view expression) {
  const auto text = re2::StringPiece{expression.data(), expression.size()};
  auto compiled = std::make_shared<const RE2>(text, RE2::Quiet);
  if (!compiled->ok())
    return fail(
      ec::invalid_config,
      "'" + std::string{expression} + "' is no regular expression: " + compiled->error());
  return text_pattern{std::move(compiled)};
}

bool text_pattern::matches(std::string_view text) const {
  return RE2::PartialMatch(re2::StringPiece{text.data(), text.size()}, *compiled_);
}

std::string
text_pattern::expand(std::string_view text, std::string_view replacement) const {
  auto result = std::string{};
  RE2::Extract(
    re2::StringPiece{text.data(), text.size()}, *compiled_,
    re2::StringPiece{replacement.data(), replacement.size()}, &result);
  return result;
}

error text_pattern::check(std::string_view replacement) const {
  auto wrong = std::string{};
  const auto text = re2::StringPiece{replacement.data(), replacement.size()};
  return compiled_->CheckRewriteString(text, &wrong)
           ? error{}
           : fail(ec::invalid_config, "'" + std::string{replacement} + "': " + wrong);
}

} // namespace troupe::router
