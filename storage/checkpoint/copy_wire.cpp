#include "storage/checkpoint/copy_wire.hpp"

#include "actors/base/text.hpp"
#include "actors/remote/codec_wire.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/replica/messages.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto file_name_bytes_max = std::size_t{100};

struct query_writer {
  v1::CopyQuestion& out;

  void operator()(const copy_wanted&) const { out.mutable_make(); }
  void operator()(const copy_done&) const { out.mutable_done(); }
  void operator()(const piece_wanted& x) const {
    out.mutable_piece()->set_file(x.file);
    out.mutable_piece()->set_offset(x.offset);
  }
};

struct answer_writer {
  v1::CopyAnswer& out;

  void operator()(const copy_list& x) const {
    auto& list = *out.mutable_list();
    list.set_database(x.database);
    put(x.at, *list.mutable_at());
    list.set_epoch(x.of_source.value());
    for (const auto& file : x.files) {
      auto& to = *list.add_files();
      to.set_name(file.name);
      to.set_bytes(file.bytes);
    }
  }
  void operator()(const copy_piece& x) const {
    auto& piece = *out.mutable_piece();
    piece.set_file(x.file);
    piece.set_offset(x.offset);
    piece.set_bytes(x.bytes);
  }
  void operator()(const copy_gone&) const { out.mutable_gone(); }
  void operator()(const copy_refused& x) const { out.mutable_refusal()->set_why(x.why); }
};

/// Whether the name is that of a file in the same directory, and cannot be one of the names
/// that the receiver uses itself.
bool is_harmless(std::string_view name) {
  return !name.empty() && name.size() <= file_name_bytes_max && name.front() != '.'
         && name != "SOURCE" && !name.ends_with(".part") && !name.ends_with(".tmp")
         && std::ranges::all_of(
           name, [](char c) { return is_alnum(c) || c == '-' || c == '_' || c == '.'; });
}

bool read(v1::CopyAnswer::List& in, copy_list& out) {
  out.database = std::move(*in.mutable_database());
  out.at = get(in.at());
  out.of_source = epoch{in.epoch()};
  auto names = std::set<std::string_view>{};
  for (auto& x : *in.mutable_files()) {
    if (!is_harmless(x.name()) || !names.insert(x.name()).second)
      return false;
    out.files.push_back({x.name(), x.bytes()});
  }
  return !out.database.empty() && !out.files.empty() && out.at.at <= out.of_source;
}

} // namespace

void to_wire(const copy_query& x, v1::CopyQuestion& out) {
  out.set_shard(x.shard.value());
  out.set_copy(x.copy);
  std::visit(query_writer{out}, x.what);
}

void to_wire(const copy_answer& x, v1::CopyAnswer& out) {
  out.set_shard(x.shard.value());
  out.set_copy(x.copy);
  std::visit(answer_writer{out}, x.what);
}

bool from_wire(v1::CopyQuestion& in, copy_query& out) {
  out.shard = shard_id{in.shard()};
  out.copy = in.copy();
  switch (in.what_case()) {
    case v1::CopyQuestion::kMake:
      out.what = copy_wanted{};
      return true;
    case v1::CopyQuestion::kPiece:
      out.what = piece_wanted{in.piece().file(), in.piece().offset()};
      return true;
    case v1::CopyQuestion::kDone:
      out.what = copy_done{};
      return true;
    case v1::CopyQuestion::WHAT_NOT_SET:
      return false;
  }
  return false;
}

bool from_wire(v1::CopyAnswer& in, copy_answer& out) {
  out.shard = shard_id{in.shard()};
  out.copy = in.copy();
  switch (in.what_case()) {
    case v1::CopyAnswer::kList:
      return read(*in.mutable_list(), out.what.emplace<copy_list>());
    case v1::CopyAnswer::kPiece: {
      auto& piece = *in.mutable_piece();
      out.what
        = copy_piece{piece.file(), piece.offset(), std::move(*piece.mutable_bytes())};
      return true;
    }
    case v1::CopyAnswer::kGone:
      out.what = copy_gone{};
      return true;
    case v1::CopyAnswer::kRefusal:
      out.what = copy_refused{in.refusal().why()};
      return true;
    case v1::CopyAnswer::WHAT_NOT_SET:
      return false;
  }
  return false;
}

void register_copy_codecs(actors::message_codecs& codecs) {
  using query_reader = bool (*)(v1::CopyQuestion&, copy_query&);
  using answer_reader = bool (*)(v1::CopyAnswer&, copy_answer&);
  actors::add_codec<copy_query, v1::CopyQuestion>(
    codecs, actors::lane::control, to_wire, query_reader{from_wire});
  actors::add_codec<copy_answer, v1::CopyAnswer>(
    codecs, actors::lane::bulk, to_wire, answer_reader{from_wire});
}

} // namespace troupe::storage
