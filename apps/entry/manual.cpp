#include "apps/entry/manual.hpp"

#include "apps/entry/flag_texts.hpp"

#include <sstream>
#include <string_view>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

/// One line that roff shows as it is, also as the quoted argument of a macro.
std::string roff_text(std::string_view text) {
  auto result = std::string{text.starts_with('.') ? "\\&" : ""};
  for (const auto c : text)
    switch (c) {
      case '\\':
        result += "\\e";
        break;
      case '-':
        result += "\\-";
        break;
      case '\'':
        result += "\\(aq";
        break;
      case '"':
        result += "\\(dq";
        break;
      case '`':
        result += "\\(ga";
        break;
      case '^':
        result += "\\(ha";
        break;
      case '~':
        result += "\\(ti";
        break;
      default:
        result += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
  return result;
}

/// roff joins lines, except those that begin with a space.
std::string roff_paragraphs(const std::string& text) {
  auto result = std::string{};
  auto lines = std::istringstream{text};
  auto begins = true;
  for (auto line = std::string{}; std::getline(lines, line);) {
    if (!line.empty())
      result += (begins ? ".PP\n" : "") + roff_text(line) + "\n";
    if (line.starts_with(' '))
      result += ".br\n";
    begins = line.empty();
  }
  return result;
}

/// The flag as it is typed, with the name of its value.
std::string roff_flag(const app_flag& x) {
  const auto names = flag_names(x);
  auto result = std::string{};
  for (const auto& name : names)
    result += fmt::format("{}\\fB{}\\fR", result.empty() ? "" : ", ", roff_text(name));
  if (x.into.is_switch())
    return result;
  const auto unnamed = names.empty() ? x.name : std::string{"VALUE"};
  return fmt::format(
    "{}{}\\fI{}\\fR", result, names.empty() ? "" : " ",
    roff_text(x.value.empty() ? unnamed : x.value));
}

std::string roff_command(const std::string& parent, const app_command& x) {
  const auto path = parent + " " + x.name;
  auto arguments = std::string{};
  auto flags = std::string{};
  for (const auto& flag : x.flags) {
    if (flag.hidden)
      continue;
    if (flag_names(flag).empty())
      arguments += " " + roff_flag(flag);
    flags += fmt::format(".TP\n{}\n\\&{}\n", roff_flag(flag), roff_text(flag_help(flag)));
  }
  auto result = fmt::format(
    ".SS \"{}{}\"\n\\&{}\n{}{}", roff_text(path), arguments, roff_text(x.about),
    roff_paragraphs(x.details), flags);
  for (const auto& child : x.commands)
    result += roff_command(path, child);
  return result;
}

constexpr auto manual_form = R"(.TH "{title}" 1 "" "{name} {version}" "User Commands"
.nh
.ad l
.SH NAME
{name} \- run and operate a cluster of nodes
.SH SYNOPSIS
.B {name}
.I COMMAND
.RI [ FLAGS ]
.SH DESCRIPTION
Each machine of a cluster runs one node of this program.
The nodes store data in replicated shards, and call each other's services.
.PP
Each command explains itself with \fB\-\-help\fR.
Defaults are in brackets.
Times need a unit (ms, s, min, h, d), and so do sizes (B, KiB, MiB, GiB, TiB).
.SH COMMANDS
{commands}.SH EXIT STATUS
.TP
.B 0
Success.
.TP
.B 1
A failure.
.TP
.B 2
The command line or the configuration is wrong.
.PP
A command with other codes names them above.
.SH ENVIRONMENT
.TP
.BI TROUPE_ SECTION _ NAME
A setting of a node, such as \fBTROUPE_LINK_LISTEN\fR.
\fB{name} node \-\-help\-keys\fR lists all settings.
.TP
.B TROUPE_CLUSTER_KEY_FILE
The file with the key of the cluster, or with your own.
.TP
.B TROUPE_KEY
The text of your own key.
.SH FILES
The Debian package has these files, and the systemd unit \fB{name}.service\fR.
.TP
.I /etc/{name}/{name}.toml
The settings of the node.
.TP
.I /var/lib/{name}
Its data.
)";

} // namespace

std::string manual_page(
  const std::string& program, const std::string& version,
  const std::vector<app_command>& commands) {
  auto title = program;
  for (auto& c : title)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  auto described = std::string{};
  for (const auto& x : commands)
    described += roff_command(program, x);
  return fmt::format(
    fmt::runtime(manual_form), fmt::arg("title", roff_text(title)),
    fmt::arg("name", roff_text(program)), fmt::arg("version", roff_text(version)),
    fmt::arg("commands", described));
}

} // namespace troupe::apps
