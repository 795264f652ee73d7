// Tests delegations, and their NBD clients.
#include <random>

#include "rig.h"

namespace mycelium::storage {
namespace owner_test {

// Answers when the test says so.
struct SlowCopy : Replica {
  void Ask(Order order) override { orders.push_back(std::move(order)); }
  std::vector<Order> orders;
};

Data Request(uint64_t flags, uint64_t command, uint64_t cookie, uint64_t offset, uint64_t length) {
  Data bytes;
  const std::pair<uint64_t, int> fields[] = {{0x25609513, 4}, {flags, 2},  {command, 2},
                                             {cookie, 8},     {offset, 8}, {length, 4}};
  for (auto [value, size] : fields) {
    while (size-- > 0) bytes.push_back(static_cast<uint8_t>(value >> 8 * size));
  }
  if (command == 1 && length <= kRequestBytesMax) bytes.resize(bytes.size() + length, 1);
  return bytes;
}

Data operator+(Data one, const Data& other) {
  one.insert(one.end(), other.begin(), other.end());
  return one;
}

// A client under a delegation over two copies.
struct Served : Rig {
  Served() {
    auto [near, far] = SocketPair();
    socket = std::move(near);
    client = Add<Client>(std::move(far), Client::Init{front, true, {}, {}});
    front->Join(client);
    front->Hold();
    front->Serve({kLoan, kSizeBytes, kRequestBytesMax, 2 * kRequestBytesMax, 1e18, {one, two}, {}});
  }

  void Send(std::span<const uint8_t> bytes) {
    Until([&] {
      const ssize_t count = send(socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
      bytes = bytes.subspan(std::max<ssize_t>(count, 0));
      return bytes.empty();
    });
  }

  // Returns how many requests are answered after it.
  uint64_t Confirm(SlowCopy& copy, size_t index, bool is_done = true) {
    Until([&] { return copy.orders.size() > index; });
    copy.orders[index].done(is_done, {});
    Settle();
    return loop->answered;
  }

  const std::shared_ptr<SlowCopy> one = std::make_shared<SlowCopy>();
  const std::shared_ptr<SlowCopy> two = std::make_shared<SlowCopy>();
  const std::shared_ptr<Front> front = Add<Front>();
  std::shared_ptr<Client> client;
  UniqueFd socket;
};

TEST("delegation: a write is answered when all have it and all before it") {
  Served rig;
  rig.Send(Request(0, 1, 1, 0, 4096) + Request(0, 1, 2, 4096, 4096));
  rig.Confirm(*rig.one, 0);
  rig.Confirm(*rig.one, 1);
  CHECK_EQ(rig.Confirm(*rig.two, 1), 0U);
  CHECK_EQ(rig.Confirm(*rig.two, 0), 2U);
  CHECK_EQ(rig.front->Recall()->log().size(), 2U);
}

TEST("delegation: FUA waits for a flush of all that began after the write") {
  Served rig;
  rig.Send(Request(1, 1, 1, 0, 4096));
  for (const auto& copy : {rig.one, rig.two}) CHECK_EQ(rig.Confirm(*copy, 0), 0U);
  rig.Send(Request(1, 1, 2, 0, 4096));
  for (const auto& copy : {rig.one, rig.two}) CHECK_EQ(rig.Confirm(*copy, 2), 0U);
  CHECK_EQ(rig.Confirm(*rig.one, 1), 0U);
  CHECK_EQ(rig.Confirm(*rig.two, 1), 1U);
  CHECK_EQ(rig.Confirm(*rig.one, 3), 1U);
  const auto account = rig.front->Recall();
  CHECK(account->forgotten() == 1 && account->log().size() == 1);
  CHECK(account->copies()[0].durable == 2 && account->copies()[1].durable == 1);
}

TEST("delegation: after a refusal, or its time, it answers nothing and passes on what is open") {
  for (const bool is_late : {false, true}) {
    Served rig;
    rig.Send(Request(0, 0, 1, 0, 4096) + Request(0, 1, 2, 0, 4096));
    rig.Confirm(*rig.one, 1);
    if (is_late) rig.front->delegation()->Extend(NowMs());
    rig.Confirm(*rig.two, 0, is_late);
    CHECK_EQ(rig.Confirm(*rig.one, 0), 0U);
    CHECK(rig.client->TakePassed() == Request(0, 0, 1, 0, 4096) + Request(0, 3, 2, 0, 0));
    CHECK_EQ(rig.front->Recall()->log().size(), 1U);
    rig.front->Hold();
    for (int reply = 0; reply < 2; reply++) {
      CHECK(!rig.front->IsDrained());
      rig.client->Reply(Data(16));
    }
    CHECK(rig.front->IsDrained());
  }
}

TEST("delegation: a full log holds writes up until it has flushed by itself") {
  Served rig;
  rig.Send(Request(0, 1, 1, 0, kRequestBytesMax));
  for (const auto& copy : {rig.one, rig.two}) rig.Confirm(*copy, 0);
  rig.Send(Request(0, 1, 2, 0, kRequestBytesMax) + Request(0, 1, 3, 0, 4096));
  for (const auto& copy : {rig.one, rig.two}) rig.Confirm(*copy, 2);
  rig.Confirm(*rig.one, 1);
  CHECK(rig.one->orders.size() == 3 && rig.one->orders[1].kind == Order::kFlush);
  rig.Confirm(*rig.two, 1);
  rig.Until([&] { return rig.one->orders.size() == 5; });
}

TEST("client: of fuzzed requests in any pieces, copies get sound ones, and none is lost") {
  std::mt19937_64 random(1);
  const auto pick = [&](std::initializer_list<uint64_t> values) {
    return random() % 24 == 0 ? random() >> random() % 64
                              : values.begin()[random() % values.size()];
  };
  for (int round = 0; round < 200; round++) {
    Served rig;
    std::vector<Data> requests;
    for (uint64_t cookie = 0; cookie < 8; cookie++) {
      requests.push_back(Request(pick({0, 0, 1}), pick({0, 1}) % 9, cookie,
                                 pick({0, 0, 8192, kSizeBytes - 4096}),
                                 pick({4096, 4096, 65536}) % 100'000));
      if (random() % 50 == 0) requests.back()[random() % 4]++;
      const std::span<const uint8_t> bytes = requests.back();
      const size_t cut = random() % bytes.size();
      rig.Send(bytes.first(cut));
      if (random() % 4 == 0) rig.Settle();
      rig.Send(bytes.subspan(cut));
    }
    requests.push_back(Request(0, 1, 8, random(), UINT32_MAX) + Data(random() % 99));
    rig.Send(requests.back());
    shutdown(rig.socket.get(), SHUT_WR);
    Data passed;
    rig.Until([&] {
      passed = std::move(passed) + rig.client->TakePassed();
      return rig.client->is_exhausted();
    });
    size_t cookie = 0;
    for (const Order& order : rig.one->orders) {
      if (order.kind == Order::kFlush) continue;
      CHECK(order.offset < kSizeBytes && order.offset + order.length <= kSizeBytes);
      CHECK((order.offset | order.length) % kBlockBytes == 0);
      if (order.kind == Order::kWrite) requests[cookie] = Request(0, 3, cookie, 0, 0);
      cookie++;
    }
    Data expected;
    for (const Data& request : requests) expected = std::move(expected) + request;
    CHECK(passed == expected);
  }
}

}  // namespace owner_test
}  // namespace mycelium::storage
