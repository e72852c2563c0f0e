#include "actors/base/glob.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/values.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace troupe::router::front::nginx {

namespace {

/// Directives that the translation reads.
struct translated_row {
  std::string_view names;
  std::string_view contexts; ///< The `if` of a server is "server_if".
  std::size_t arguments_min;
  std::size_t arguments_max;
  bool is_block = false;
};

constexpr auto many = std::size_t{100'000};
constexpr auto levels = std::string_view{"http server location"};
constexpr auto levels_and_if = std::string_view{"http server location if"};
constexpr auto levels_and_limit = std::string_view{"http server location limit_except"};
constexpr auto scripts = std::string_view{"server location if server_if"};

constexpr auto translated_rows = std::to_array<translated_row>({
  {"http", "main", 0, 0, true},
  {"user", "main", 1, 2},
  {"server", "http", 0, 0, true},
  {"upstream", "http", 1, 1, true},
  {"map split_clients", "http", 2, 2, true},
  {"geo", "http", 1, 2, true},
  {"types", levels, 0, 0, true},
  {"location", "server location", 1, 2, true},
  {"if", "server location", 1, 5, true},
  {"limit_except", "location", 1, many, true},
  {"server", "upstream", 1, many},
  {"least_conn ip_hash", "upstream", 0, 0},
  {"hash", "upstream", 1, 2},
  {"random", "upstream", 0, 2},
  {"keepalive", "upstream", 1, 1},
  {"listen server_name", "server", 1, many},
  {"ssl http2 ssl_certificate ssl_certificate_key underscores_in_headers "
   "ignore_invalid_headers set_real_ip_from real_ip_header real_ip_recursive",
   "http server", 1, 1},
  {"ssl_protocols", "http server", 1, many},
  {"ssl_ciphers ssl_ecdh_curve ssl_session_tickets http2_max_concurrent_streams",
   "http server", 1, 1},
  {"large_client_header_buffers", "http server", 2, 2},
  {"limit_req_zone limit_conn_zone", "http", 2, 4},
  {"return", scripts, 1, 2},
  {"rewrite", scripts, 2, 3},
  {"set", scripts, 2, 2},
  {"break", scripts, 0, 0},
  {"internal", "location", 0, 0},
  {"alias", "location", 1, 1},
  {"try_files", "server location", 2, many},
  {"proxy_pass", "location if limit_except", 1, 1},
  {"root gzip charset", levels_and_if, 1, 1},
  {"expires", levels_and_if, 1, 2},
  {"add_header", levels_and_if, 2, 3},
  {"error_page", levels_and_if, 2, many},
  {"allow deny auth_basic auth_basic_user_file", levels_and_limit, 1, 1},
  {"index gzip_types proxy_next_upstream proxy_ignore_headers limit_req", levels, 1,
   many},
  {"proxy_ssl_protocols gzip_proxied", levels, 1, many},
  {"proxy_cache proxy_cache_key gzip_vary proxy_ssl_ciphers proxy_ssl_verify_depth",
   levels, 1, 1},
  {"proxy_cache_valid proxy_cache_use_stale proxy_cache_bypass proxy_no_cache", levels, 1,
   many},
  {"valid_referers", "server location", 1, many},
  {"proxy_set_header limit_conn", levels, 2, 2},
  {"proxy_redirect proxy_cookie_path proxy_cookie_domain keepalive_timeout", levels, 1,
   2},
  {"access_log", "http server location if limit_except", 1, many},
  {"client_max_body_size default_type satisfy gzip_min_length gzip_comp_level gzip_static "
   "proxy_hide_header proxy_buffering proxy_request_buffering proxy_intercept_errors "
   "proxy_connect_timeout proxy_send_timeout proxy_read_timeout proxy_next_upstream_tries "
   "proxy_ssl_verify proxy_ssl_name proxy_ssl_server_name proxy_ssl_trusted_certificate "
   "proxy_http_version proxy_pass_header absolute_redirect limit_req_status "
   "limit_conn_status limit_req_dry_run limit_conn_dry_run "
   "client_header_timeout client_body_timeout send_timeout",
   levels, 1, 1},
});

/// Directives whose verdict depends on nothing else. The first row that fits applies.
struct fixed_row {
  std::string_view names; ///< `*` stands for any text. "NAME=VALUE" needs this argument.
  verdict_kind kind;
  std::string_view reason;
};

constexpr auto fixed_rows = std::to_array<fixed_row>({

  {"pid daemon master_process worker_* events use multi_accept accept_mutex* pcre_jit env "
   "load_module lock_file thread_pool timer_resolution working_directory debug_* ssl_engine",
   verdict_kind::not_needed, "it concerns the processes of nginx"},
  {"error_log log_not_found log_subrequest rewrite_log uninitialized_variable_warn log_format "
   "open_log_file_cache limit_req_log_level limit_conn_log_level",
   verdict_kind::not_needed, "the node has its own log"},
  {"sendfile* tcp_nopush tcp_nodelay aio* directio* read_ahead *_hash_max_size zone "
   "*_hash_bucket_size open_file_cache* *_buffers *_buffer_size *_buffers_size *_temp_path "
   "*_temp_file_size *_temp_file_write_size *_pool_size postpone_output lingering_* "
   "reset_timedout_connection keepalive_requests keepalive_time keepalive_disable "
   "client_body_in_single_buffer proxy_socket_keepalive proxy_ssl_session_reuse "
   "ssl_session_* ssl_dhparam ssl_prefer_server_ciphers http2_max_* http2_*_timeout "
   "http2_*_size resolver_timeout msie_* gzip_http_version",
   verdict_kind::not_needed, "the load balancer tunes this itself"},
  {"server_tokens=off etag=on autoindex=off ssi=off "
   "port_in_redirect=off server_name_in_redirect=off merge_slashes=on max_ranges=1 "
   "chunked_transfer_encoding=on recursive_error_pages=off ssl_verify_client=off "
   "ssl_stapling=off ssl_early_data=off auth_request=off gzip_disable=msie6 brotli=off "
   "proxy_pass_request_headers=on proxy_pass_request_body=on if_modified_since=exact "
   "proxy_ignore_client_abort=off disable_symlinks=off limit_rate=0 proxy_limit_rate=0 "
   "proxy_next_upstream_timeout=0",
   verdict_kind::not_needed, "the load balancer behaves so anyway"},
  {"proxy_cache_*", verdict_kind::not_needed,
   "the verdict of proxy_cache tells what is cached"},
  {"fastcgi_pass uwsgi_pass scgi_pass memcached_pass", verdict_kind::refused,
   "servers must speak HTTP; let the application do so, or keep an nginx before it and "
   "proxy_pass to that one"},
  {"grpc_pass", verdict_kind::refused,
   "servers are reached with HTTP/1.1; use the node's port for gRPC"},
  {"fastcgi_* uwsgi_* scgi_* grpc_* memcached_* autoindex_* sub_filter_* brotli_* "
   "ssl_stapling_* ssl_trusted_certificate ssl_client_certificate ssl_verify_depth "
   "limit_rate_after",
   verdict_kind::not_needed, "it only adjusts a feature that the load balancer lacks"},
  {"keepalive_timeout", verdict_kind::not_needed,
   "connections are kept until the server closes them"},
  {"resolver", verdict_kind::differs,
   "names are looked up with the resolver of the system, at each lookup_interval"},
  {"server_tokens", verdict_kind::differs, "the load balancer does not tell its version"},
  {"autoindex", verdict_kind::differs,
   "folders are not listed; one without an index is 403"},
  {"gzip_disable", verdict_kind::differs, "each client that accepts gzip gets it"},
  {"brotli brotli_static gunzip", verdict_kind::differs,
   "responses are only compressed with gzip; `precompressed` also sends FILE.br"},
  {"charset_types source_charset override_charset", verdict_kind::differs,
   "the charset is added to all texts that have none, and nothing is recoded"},
  {"max_ranges=0", verdict_kind::refused, "files always support one range; remove it"},
  {"etag if_modified_since max_ranges proxy_force_ranges", verdict_kind::differs,
   "files always support ETag, conditions and ranges; other responses do not get them"},
  {"port_in_redirect server_name_in_redirect", verdict_kind::differs,
   "a redirect to a path stays relative"},
  {"merge_slashes", verdict_kind::refused,
   "routes are found with merged slashes, so other guards could apply; remove it, and servers "
   "still get the path as it was sent"},
  {"set_real_ip_from real_ip_*", verdict_kind::refused,
   "a node has it once; move it to the block http"},
  {"recursive_error_pages", verdict_kind::differs,
   "an error during an error page gets the plain answer"},
  {"chunked_transfer_encoding", verdict_kind::differs,
   "a response of unknown length is sent in chunks"},
  {"limit_rate proxy_limit_rate", verdict_kind::refused,
   "the speed cannot be limited; remove it"},
  {"proxy_ignore_client_abort", verdict_kind::differs,
   "the request to the server ends when its client leaves"},
  {"proxy_next_upstream_timeout", verdict_kind::differs,
   "only attempts_max limits the attempts"},
  {"proxy_cookie_flags", verdict_kind::refused,
   "flags of cookies cannot be changed; let the server set them"},

  {"ssl_conf_command", verdict_kind::refused, "OpenSSL cannot be configured; remove it"},
  {"ssl_stapling ssl_early_data", verdict_kind::differs,
   "there is no OCSP stapling and no early data"},
  {"http2_push* http3* quic_*", verdict_kind::differs, "there is no push and no HTTP/3"},
  {"ssl_verify_client ssl_crl proxy_ssl_certificate*", verdict_kind::refused,
   "the load balancer has no client certificates; use `passwords` or `allow`"},
  {"auth_request*", verdict_kind::refused,
   "there are no subrequests; let the server check the client, or use `passwords`"},
  {"sub_filter ssi add_before_body add_after_body image_filter* xslt_*",
   verdict_kind::refused, "bodies are not changed; let the server do it"},
  {"proxy_method proxy_set_body proxy_pass_request_* proxy_bind mirror*",
   verdict_kind::refused,
   "a server gets the request of the client once, from the node's own address; remove it"},
  {"stub_status", verdict_kind::refused,
   "remove this location, and read /metrics at the node's HTTP port"},
  {"*_lua* lua_* js_* perl*", verdict_kind::refused,
   "scripts cannot be imported; move the logic into a server or a service"},
  {"stream mail", verdict_kind::refused,
   "the load balancer only speaks HTTP; keep nginx for these ports"},
});

std::string_view context_of(const directive& x) {
  const auto& block = *x.parent;
  return block.name == "if" && block.parent->name == "server"
           ? std::string_view{"server_if"}
           : block.name;
}

/// Whether the routes file can have all words of `x`.
bool has_clean_words(const directive& x) {
  const auto is_clean = [](std::string word) {
    std::erase_if(word, [](char y) { return y == '\t' || y == '\r' || y == '\n'; });
    return printable(word) == word;
  };
  return is_clean(x.name) && std::ranges::all_of(x.arguments, is_clean);
}

class surveyor {
public:
  explicit surveyor(verdict_table& verdicts) : verdicts_{verdicts} {
    for (const auto& row : fixed_rows)
      for (const auto& name : split(row.names, ' '))
        fixed_.emplace_back(name, &row);
    for (const auto& row : translated_rows)
      for (const auto& name : split(row.names, ' '))
        translated_.emplace(name, &row);
  }

  void visit_children(directive& block) {
    const auto has_data = is_among(block.name, "map types geo split_clients");
    for (const auto& x : block.children)
      if (x->name == "include" && x->arguments.size() == 1 && !x->is_block)
        visit_include(*x);
      else if (!has_data)
        visit(*x);
      else if (!x->is_block && has_clean_words(*x))
        x->is_valid = true;
      else
        verdicts_.refuse(*x, "this line is no entry in UTF-8; correct it");
  }

private:
  void visit_include(const directive& x) {
    if (x.finds_nothing)
      verdicts_.judge(x, verdict_kind::not_needed, "no file fits " + x.arguments[0]);
    else if (x.problem.empty())
      verdicts_.keep(x);
    else if (x.arguments[0].ends_with("mime.types"))
      verdicts_.differ(x, "the file cannot be read, so the usual types of files apply");
    else
      verdicts_.refuse(x, x.problem);
  }

  void visit(directive& x) {
    const auto* row = translated_row_of(x);
    if (row == nullptr)
      judge_by_name(x);
    else if (
      x.arguments.size() < row->arguments_min || x.arguments.size() > row->arguments_max
      || x.is_block != row->is_block)
      verdicts_.refuse(
        x, "nginx does not accept these arguments either; is a ; missing?");
    else if (!has_clean_words(x))
      verdicts_.refuse(
        x, "it has control characters or is not UTF-8; save the file as UTF-8");
    else if (const auto word = swallowed_directive(x); !word.empty())
      verdicts_.refuse(
        x, "is a ; missing before " + word + "? If it is a host, name it first or last");
    else {
      x.is_valid = true;
      verdicts_.judge(x, verdict_kind::not_needed, "no route depends on it");
    }
    if (x.is_valid || x.name == "events")
      visit_children(x);
    else
      refuse_children(x, x);
  }

  /// A name of a server that looks like the next directive, or nothing.
  [[nodiscard]] std::string swallowed_directive(const directive& x) const {
    for (std::size_t i = 1; x.name == "server_name" && i + 1 < x.arguments.size(); ++i) {
      const auto& word = x.arguments[i];
      const auto fits = [&](const auto& y) { return glob_matches(y.first, word); };
      if (
        word.find('.') == std::string::npos
        && (translated_.contains(word) || std::ranges::any_of(fixed_, fits)))
        return word;
    }
    return {};
  }

  [[nodiscard]] const translated_row* translated_row_of(const directive& x) const {
    for (auto [row, end] = translated_.equal_range(x.name); row != end; ++row)
      if (is_among(context_of(x), row->second->contexts))
        return row->second;
    return nullptr;
  }

  void judge_by_name(const directive& x) {
    const auto with_value = x.name + "=" + (x.arguments.empty() ? "" : x.arguments[0]);
    const auto found = std::ranges::find_if(fixed_, [&](const auto& y) {
      return y.first == with_value || glob_matches(y.first, x.name);
    });
    if (found != fixed_.end() && found->second->kind != verdict_kind::refused)
      verdicts_.judge(x, found->second->kind, std::string{found->second->reason});
    else if (found != fixed_.end())
      verdicts_.refuse(x, std::string{found->second->reason});
    else if (translated_.contains(x.name))
      verdicts_.refuse(
        x, "it cannot be in the block '" + x.parent->name
             + "'; import the file that has the whole server");
    else
      verdicts_.refuse(
        x, "the import does not know this directive; remove it, or keep an nginx for it "
           "behind the load balancer");
  }

  void refuse_children(const directive& block, const directive& cause) {
    for (const auto& x : block.children) {
      verdicts_.refuse(*x, "it is a part of '" + cause.name + "' at " + cause.place());
      refuse_children(*x, cause);
    }
    if (!block.children.empty() && &block == &cause && cause.parent->name != "main")
      verdicts_.refuse(cause, "its block is left out");
  }

  verdict_table& verdicts_;
  std::vector<std::pair<std::string, const fixed_row*>> fixed_;
  std::multimap<std::string, const translated_row*> translated_;
};

} // namespace

void survey(directive& root, verdict_table& verdicts) {
  surveyor{verdicts}.visit_children(root);
}

} // namespace troupe::router::front::nginx
