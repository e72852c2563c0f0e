/// A service that does what its request says, for the tests of gRPC clients.
#include <chrono>
#include <cstdint>
#include <memory>

#include <mirror.troupe.h>

namespace {

using mirror::Image;
using mirror::Wish;

class mirror_service final : public mirror::Mirror {
  Image image_of(const Wish& x, std::uint32_t number) {
    auto result = Image{};
    result.set_payload(x.payload());
    result.set_number(number);
    result.mutable_attached()->insert(attached().begin(), attached().end());
    return result;
  }

  troupe::result<Image> Show(const Wish& x) override {
    const auto here = presence();
    if (x.sleep_ms() > 0)
      co_await sleep(std::chrono::milliseconds{x.sleep_ms()});
    if (!x.code().empty())
      co_return troupe::fail(x.code(), x.why());
    co_return image_of(x, 0);
  }

  troupe::result<Image> ShowOnce(const Wish& x) override { return Show(x); }

  troupe::stream<Image> Repeat(const Wish& x) override {
    const auto here = presence();
    for (auto i = 0U; i < x.count(); ++i) {
      metrics().count("images_total");
      co_yield image_of(x, i);
      if (x.sleep_ms() > 0)
        co_await sleep(std::chrono::milliseconds{x.sleep_ms()});
    }
    if (!x.code().empty())
      co_yield troupe::fail(x.code(), x.why());
  }

  troupe::result<Image> Running(const Wish& x) override {
    return image_of(x, static_cast<std::uint32_t>(running_.use_count() - 1));
  }

  [[nodiscard]] std::shared_ptr<bool> presence() const { return running_; }

  std::shared_ptr<bool> running_ = std::make_shared<bool>();
};

} // namespace

int main(int argc, char** argv) {
  return troupe::app{"mirror"}
    .serve<mirror_service>()
    .serve<mirror_service>(troupe::serve_options{.group = "blue", .version = "2"})
    .run(argc, argv);
}
