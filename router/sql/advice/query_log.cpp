#include "router/sql/advice/query_log.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::string_view_literals;

constexpr auto delimiter_command = std::string_view{"delimiter"};
constexpr std::size_t delimiter_bytes_max = 16;

/// Splits a script into statements as the client `mysql` does, also after DELIMITER.
class script_format final : public query_log_format {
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

/// Whether the first word can begin a statement, or the text has only comments.
bool looks_like_script(std::string_view beginning) {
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

// -- the logs of servers

using entry_kind = log_entry::kind;

// The format is told from so many bytes. A file may begin within a long statement.
constexpr std::size_t beginning_bytes = std::size_t{256} << 10;

constexpr auto slow_entry_mark = "# User@Host: "sv;

/// One of the three lines that a server writes when it opens a log.
bool is_banner(std::string_view line) {
  return (line.ends_with("started with:") && has_substring(line, ", Version: "))
         || line.starts_with("Tcp port: ") || line.starts_with("TCP Port: ")
         || (line.starts_with("Time") && line.ends_with("Argument") && has_substring(line, "Id Command"));
}

std::string_view without_leading(std::string_view text, std::string_view characters) {
  return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

/// What follows `label`, or nothing.
std::string_view behind(std::string_view text, std::string_view label) {
  const auto at = text.find(label);
  return at == text.npos ? std::string_view{} : text.substr(at + label.size());
}

/// Removes the number at the beginning, and the blanks before it.
std::optional<std::uint64_t> take_connection(std::string_view& text) {
  text = without_leading(text, " ");
  return take_number<std::uint64_t>(text);
}

/// The first line of an entry of a general log.
struct general_line {
  std::uint64_t connection = 0;
  std::string_view command;
  std::string_view argument;
};

/// It begins with "261228  7:55:12", with a time as in ISO 8601, or with a tab for the same
/// second.
std::optional<general_line> read_general_line(std::string_view line) {
  constexpr std::size_t time_bytes_min = 15;
  constexpr std::size_t command_bytes_max = 24;
  const auto time = line.substr(0, line.find_first_not_of("0123456789 :-.+TZ"));
  const auto tabs = time.empty() ? "\t\t"sv : "\t"sv;
  if (
    (!time.empty() && time.size() < time_bytes_min)
    || !line.substr(time.size()).starts_with(tabs))
    return std::nullopt;
  line.remove_prefix(time.size() + tabs.size());
  const auto connection = take_connection(line);
  if (!connection || line.size() < 2 || line[0] != ' ' || line[1] < 'A' || line[1] > 'Z')
    return std::nullopt;
  const auto command = line.substr(1, line.find('\t') - 1);
  const auto has_tab = line.size() > command.size() + 1;
  const auto is_word = [](char x) { return x == ' ' || (x >= 'A' && x <= 'z'); };
  // Editors remove the tab at the end of a line.
  const auto is_bare
    = command == "Quit" || command == "Close stmt" || command == "Reset stmt";
  if (
    command.size() > command_bytes_max || !std::ranges::all_of(command, is_word)
    || !(has_tab || is_bare))
    return std::nullopt;
  return general_line{
    *connection, command, has_tab ? line.substr(command.size() + 2) : ""sv};
}

/// A format that consists of lines.
class line_format : public query_log_format {
public:
  explicit line_format(log_receiver to) : to_{std::move(to)} {}

  void read(std::string_view bytes) final {
    for (auto end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
      partial_.append(bytes.substr(0, end));
      bytes.remove_prefix(end + 1);
      end_line();
    }
    partial_.append(bytes);
  }

  void finish() final {
    if (!partial_.text.empty())
      end_line();
    end_statement();
  }

protected:
  virtual void take(std::string_view line) = 0;

  void send(entry_kind what, std::uint64_t connection, std::string_view text = {}) const {
    to_({what, connection, line_, std::string{text}});
  }

  void begin_statement(entry_kind what, std::uint64_t connection, std::string_view text) {
    statement_ = {what, connection, line_, std::string{text}, partial_.is_whole};
  }

  void continue_statement(std::string_view line) {
    if (!statement_)
      return;
    statement_->append("\n");
    statement_->append(line);
  }

  void end_statement() {
    if (statement_)
      to_(*statement_);
    statement_.reset();
  }

  [[nodiscard]] bool is_in_statement() const { return statement_.has_value(); }

private:
  void end_line() {
    ++line_;
    auto line = std::string_view{partial_.text};
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    if (is_banner(line))
      end_statement();
    else
      take(line);
    partial_.text.clear();
    partial_.is_whole = true;
  }

  log_receiver to_;
  log_entry partial_; // The line that has not ended.
  std::uint64_t line_ = 0;
  std::optional<log_entry> statement_;
};

class general_format final : public line_format {
public:
  using line_format::line_format;

private:
  void take(std::string_view line) override {
    const auto x = read_general_line(line);
    if (!x)
      return continue_statement(line);
    end_statement();
    if (x->command == "Query") {
      begin_statement(entry_kind::query, x->connection, x->argument);
    } else if (x->command == "Execute") {
      begin_statement(entry_kind::execute, x->connection, x->argument);
    } else if (x->command == "Prepare") {
      begin_statement(entry_kind::prepare, x->connection, x->argument);
    } else if (x->command == "Init DB") {
      send(entry_kind::database, x->connection, x->argument);
    } else if (x->command == "Quit") {
      send(entry_kind::quit, x->connection);
    } else if (x->command == "Connect" || x->command == "Change user") {
      const auto rest = behind(x->argument, " on "); // "ann@host on shop using TCP/IP"
      send(entry_kind::connect, x->connection, rest.substr(0, rest.rfind(" using ")));
    }
  }
};

/// An entry has lines with "#", then `use` if the entry before had another database, then
/// `SET timestamp`, and then the statement.
class slow_format final : public line_format {
public:
  using line_format::line_format;

private:
  void take(std::string_view line) override {
    if (line.starts_with(slow_entry_mark) || line.starts_with("# Time: ")) {
      end_statement();
      is_in_head_ = true;
      has_schema_ = false;
      note_connection(behind(line, "  Id: "));
    } else if (is_in_head_) {
      take_head(line);
    } else if (is_in_statement()) {
      continue_statement(line);
    } else if (std::exchange(awaits_statement_, false)) {
      take_first(line);
    }
  }

  void note_connection(std::string_view text) {
    connection_ = take_connection(text).value_or(connection_);
  }

  void take_head(std::string_view line) {
    if (line.starts_with("# Thread_id: ")) {
      note_connection(behind(line, ": "));
      const auto schema = behind(line, "Schema: ");
      has_schema_ = !schema.empty();
      if (has_schema_)
        database_ = schema.substr(0, schema.find("  "));
    } else if (line.starts_with("use ") && line.ends_with(';') && !has_schema_) {
      const auto name = without_leading(line.substr(4), "`");
      database_ = name.substr(0, name.find_last_not_of("`;") + 1);
    } else if (line.starts_with("SET ") && has_substring(line, "timestamp=")) {
      is_in_head_ = false;
      awaits_statement_ = true;
    }
  }

  void take_first(std::string_view line) {
    if (line.starts_with("# administrator command: ")) {
      if (line.ends_with("Quit;") || line.ends_with("Reset Connection;"))
        send(entry_kind::quit, connection_);
      return;
    }
    if (database_)
      send(entry_kind::database, connection_, *database_);
    begin_statement(entry_kind::query, connection_, line);
  }

  bool is_in_head_ = false;
  bool awaits_statement_ = false;
  bool has_schema_ = false; // MariaDB names the database in each entry.
  std::uint64_t connection_ = 0;
  std::optional<std::string> database_;
};

error unreadable_log(std::string_view sentence) {
  return fail(ec::invalid_argument, std::string{sentence});
}

error check_log_encoding(std::string_view beginning) {
  constexpr auto packers = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"\x1f\x8b", "gzip"},
     {"\x28\xb5\x2f\xfd", "zstd"},
     {"\xfd\x37zXZ", "xz"},
     {"BZh", "bzip2"},
     {"PK\3\4", "zip"},
     {"\4\x22\x4d\x18", "lz4"}});
  for (const auto& [mark, name] : packers)
    if (beginning.starts_with(mark))
      return unreadable_log(
        fmt::format("the file is compressed with {}; unpack it", name));
  if (beginning.substr(0, 4) == "\xfe\x62in")
    return unreadable_log(
      "the file is a binary log, which lacks the reads; use a general log");
  if (
    beginning.substr(0, 1'024).find("ustar\0"sv) == 257
    || beginning.substr(0, 1'024).find("ustar ") == 257)
    return unreadable_log("the file is a tar archive; unpack it");
  if (
    beginning.starts_with("\xff\xfe") || beginning.starts_with("\xfe\xff")
    || beginning.substr(0, 2).find('\0') != beginning.npos)
    return unreadable_log(
      "the file is in UTF-16 or UTF-32, or is no text; save it as UTF-8");
  if (beginning.find('\n') == beginning.npos && beginning.find('\r') != beginning.npos)
    return unreadable_log(
      "the lines of the file end with CR only; save it with LF or CRLF");
  return {};
}

} // namespace

void log_entry::append(std::string_view bytes) {
  const auto room = logged_bytes_max - text.size();
  is_whole = is_whole && bytes.size() <= room;
  text += bytes.substr(0, room);
}

log_reader::log_reader(log_receiver to) : to_{std::move(to)} {}

error log_reader::read(std::string_view bytes) {
  if (format_) {
    format_->read(bytes);
    return {};
  }
  beginning_ += bytes;
  return beginning_.size() < beginning_bytes ? error{} : choose_format();
}

error log_reader::finish() {
  if (!format_)
    if (auto why = choose_format())
      return why;
  format_->finish();
  return {};
}

error log_reader::choose_format() {
  const auto text = without_byte_order_mark(beginning_);
  if (auto why = check_log_encoding(text))
    return why;
  auto has_banner = false;
  for (auto rest = text; !rest.empty() && !format_;) {
    const auto line = rest.substr(0, rest.find_first_of("\r\n"));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    has_banner = has_banner || is_banner(line);
    if (line.starts_with(slow_entry_mark)) {
      name_ = "slow log";
      format_ = std::make_unique<slow_format>(to_);
    } else if (read_general_line(line) || (has_banner && rest.empty())) {
      name_ = "general log";
      format_ = std::make_unique<general_format>(to_);
    }
  }
  if (!format_ && !looks_like_script(text))
    return unreadable_log(
      "the file is no general log, slow log or SQL script; a log needs log_output=FILE, "
      "and its tabs");
  if (!format_) {
    name_ = "script";
    format_ = std::make_unique<script_format>(to_);
  }
  format_->read(text);
  beginning_ = {};
  return {};
}

} // namespace troupe::sql
