#include "router/sql/advice/script.hpp"

#include "actors/base/saved_text.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace troupe::sql {

namespace {

constexpr auto delimiter_command = std::string_view{"delimiter"};
constexpr std::size_t delimiter_bytes_max = 16;

class script_format final : public sql_log_format {
public:
  explicit script_format(log_receiver to) : to_{std::move(to)} {}

  void read(std::string_view bytes) override {
    auto done = std::size_t{0}; // The statement has the bytes before.
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      line_ += bytes[i] == '\n' ? 1 : 0;
      const auto what = step(bytes[i]);
      if (what == event::none)
        continue;
      entry_.append(bytes.substr(done, i + 1 - done));
      done = i + 1;
      take(what);
    }
    entry_.append(bytes.substr(done));
  }

  void finish() override {
    if (place_ != place::delimiter)
      emit();
  }

private:
  enum class place : std::uint8_t {
    code,
    quotes,
    escape,
    line_comment,
    comment,
    delimiter
  };
  enum class event : std::uint8_t { none, end, delimiter_word, delimiter_line };

  event step(char x) {
    const auto before = std::exchange(last_, x);
    switch (place_) {
      case place::code:
        return step_in_code(x);
      case place::quotes:
        place_ = x == quote_                  ? place::code
                 : x == '\\' && quote_ != '`' ? place::escape
                                              : place::quotes;
        break;
      case place::escape:
        place_ = place::quotes;
        break;
      case place::line_comment:
        place_ = x == '\n' ? place::code : place_;
        break;
      case place::comment:
        place_ = before == '*' && x == '/' ? place::code : place_;
        break;
      case place::delimiter:
        return x == '\n' ? event::delimiter_line : event::none;
    }
    return event::none;
  }

  event step_in_code(char x) {
    const auto is_blank = static_cast<unsigned char>(x) <= ' ';
    auto result = event::none;
    if (x == '\'' || x == '"' || x == '`') {
      place_ = place::quotes;
      quote_ = x;
    } else if (x == '#' || (is_blank && x != '\n' && word_.ends_with("--"))) {
      place_ = place::line_comment;
    } else if (x == '*' && word_.ends_with('/')) {
      place_ = place::comment;
      last_ = '\0'; // `/*/` does not end it.
    } else if (!is_blank) {
      if (word_.size() == delimiter_bytes_max)
        word_.erase(0, 1);
      word_ += x;
      return word_.ends_with(delimiter_) ? event::end : event::none;
    } else if (x != '\n' && sql_id(word_) == sql_id(delimiter_command)) {
      result = event::delimiter_word;
    }
    word_.clear();
    return result;
  }

  void take(event what) {
    if (what == event::end) {
      entry_.text.resize(entry_.text.size() - (entry_.is_whole ? delimiter_.size() : 0));
      emit();
    } else if (what == event::delimiter_line) {
      const auto rest = without_spaces(entry_.text);
      if (!rest.empty())
        delimiter_ = rest.substr(0, std::min(rest.find(' '), delimiter_bytes_max));
      place_ = place::code;
      begin_statement();
    } else if (lexer{entry_.text, {}}.next().is(delimiter_command)) {
      place_ = place::delimiter;
      begin_statement();
    }
  }

  void emit() {
    const auto first = lexer{entry_.text, {}}.next();
    if (first.what != lexeme::kind::end) {
      const auto before = first.raw.data() - entry_.text.data();
      entry_.line += static_cast<std::uint64_t>(
        std::count(entry_.text.begin(), entry_.text.begin() + before, '\n'));
      to_(entry_);
    }
    begin_statement();
  }

  void begin_statement() {
    entry_.text.clear();
    entry_.is_whole = true;
    entry_.line = line_;
    word_.clear();
  }

  log_receiver to_;
  log_entry entry_{.line = 1};
  std::uint64_t line_ = 1;
  std::string delimiter_ = ";";
  std::string word_; // The last bytes of code, since a blank.
  place place_ = place::code;
  char quote_ = '\0';
  char last_ = '\0';
};

} // namespace

bool looks_like_sql_script(std::string_view beginning) {
  auto verbs = lexer{
    "( ; alter analyze begin call check checksum commit create deallocate declare delete "
    "delimiter desc describe do drop execute explain flush grant handler insert kill load "
    "lock optimize prepare release rename repair replace reset revoke rollback savepoint "
    "select set show start table truncate unlock update use values with xa",
    {}};
  const auto first = lexer{beginning, {}}.next();
  for (auto x = verbs.next(); x.what != lexeme::kind::end; x = verbs.next())
    if (x.id == first.id)
      return true;
  return first.what == lexeme::kind::end;
}

std::unique_ptr<sql_log_format> make_sql_script_format(log_receiver to) {
  return std::make_unique<script_format>(std::move(to));
}

} // namespace troupe::sql
