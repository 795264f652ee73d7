#include "storage/front.h"

#include <endian.h>

namespace mycelium::storage {

namespace {

// The NBD protocol constants used here. packages/nbd/src/wire.ts has the full set.
constexpr uint32_t kRequestMagic = 0x25609513;
constexpr uint32_t kSimpleMagic = 0x67446698;
constexpr uint32_t kChunkMagic = 0x668e33ef;
enum Command : uint16_t { kRead = 0, kWrite = 1, kFlush = 3 };
constexpr uint16_t kFua = 1;

struct SimpleReply {
  uint32_t magic = htobe32(kSimpleMagic);
  uint32_t error = 0;
  uint64_t cookie;
};

struct [[gnu::packed]] DataChunk {
  uint32_t magic = htobe32(kChunkMagic);
  uint16_t is_last = htobe16(1);
  uint16_t type = htobe16(1);
  uint64_t cookie;
  uint32_t length;
  uint64_t offset;
};

// The maximum number of open requests per client, the same as in the JavaScript server.
constexpr size_t kOpenMax = 128;
// The limits on pending read data and on data queued for JavaScript. Beyond them the client waits.
constexpr size_t kReadingBytesMax = 4 << 20;
constexpr size_t kPassedBytesMax = 1 << 20;
// The consecutive ordinary requests that justify a delegation. It costs each replica two flushes,
// so a mostly idle volume goes without.
constexpr size_t kWorthDelegation = 16;

// Enlarges the send buffer, as far as the system allows, so that a reply fits in one send.
UniqueFd Widened(UniqueFd socket) {
  const int bytes = 1 << 20;
  setsockopt(socket.get(), SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
  return socket;
}

}  // namespace

void Front::Join(const std::shared_ptr<Client>& client) {
  std::erase_if(clients_, [](const auto& one) { return one.expired(); });
  clients_.push_back(client);
}

void Front::Hold() {
  is_holding_ = true;
  Wake();
}

bool Front::IsDrained() const {
  return is_holding_ && std::all_of(clients_.begin(), clients_.end(), [](const auto& weak) {
           const auto client = weak.lock();
           return client == nullptr || client->is_closed() || client->unreplied_ == 0;
         });
}

void Front::Serve(const DelegationInit& init) {
  if (delegation_ != nullptr || !IsDrained()) throw std::invalid_argument("front must be drained");
  // Capturing `this` is safe: the delegation is closed first, and then calls nothing.
  delegation_ = std::make_shared<Delegation>(loop_, init, [this] { Changed(); });
  is_holding_ = false;
  Changed();
}

std::shared_ptr<const Delegation> Front::Recall() {
  if (delegation_ != nullptr) delegation_->Close();
  auto ended = std::exchange(delegation_, nullptr);
  is_holding_ = false;
  ordinary_in_a_row_ = 0;
  Changed();
  return ended;
}

void Front::Run() {
  if (IsDrained()) Tell();
}

void Front::Changed() {
  const bool has_ended = delegation_ != nullptr && delegation_->has_ended();
  if (has_ended) Tell();
  for (const auto& weak : clients_) {
    const auto client = weak.lock();
    if (client == nullptr) continue;
    if (has_ended) client->PassOpen();
    client->Wake();
  }
  // Rotate the clients, so that they share free log space fairly.
  if (!clients_.empty()) std::rotate(clients_.begin(), clients_.begin() + 1, clients_.end());
}

bool Front::is_busy() const { return ordinary_in_a_row_ >= kWorthDelegation; }

void Front::CountPassed(bool is_ordinary) {
  ordinary_in_a_row_ = is_ordinary ? ordinary_in_a_row_ + 1 : 0;
  if (is_ordinary && ordinary_in_a_row_ % kWorthDelegation == 0) Tell();
}

bool Client::Head::IsOrdinary() const {
  if (be32toh(magic) != kRequestMagic || (be16toh(flags) & ~kFua) != 0) return false;
  if (be16toh(command) == kFlush) return offset == 0 && length == 0;
  return be16toh(command) <= kWrite && IsOrdinaryRange(be64toh(offset), be32toh(length));
}

Client::Client(Loop& loop, UniqueFd socket, const Init& init)
    : Stream(loop, Widened(std::move(socket)), init.received),
      front_(init.front),
      is_structured_(init.is_structured) {
  Put(init.unsent.data(), init.unsent.size());
}

std::vector<uint8_t> Client::TakePassed() {
  if (passed_.size() >= kPassedBytesMax) Wake();
  return std::exchange(passed_, {});
}

void Client::Reply(std::span<const uint8_t> bytes) {
  if (unreplied_ == 0) throw std::invalid_argument("reply must have a request");
  if (--unreplied_ == 0) front_->Wake();
  Put(bytes.data(), bytes.size());
  Wake();
}

bool Client::HasSent(size_t left_bytes) {
  if (unsent_bytes() > left_bytes) awaited_left_bytes_ = left_bytes;
  return unsent_bytes() <= left_bytes;
}

void Client::Close() {
  Stream::Close();
  front_->Wake();
}

void Client::Run() {
  while (!is_closed() && passed_.size() < kPassedBytesMax) {
    if (!(passing_bytes_ > 0 ? PassPayload() : TakeRequest())) break;
  }
  Send();
  if (is_exhausted()) Tell();
  if (awaited_left_bytes_ && unsent_bytes() <= *awaited_left_bytes_) {
    awaited_left_bytes_.reset();
    Tell();
  }
}

bool Client::TakeRequest() {
  if (!Fill(&head_, sizeof head_, head_filled_)) return false;
  const bool is_ordinary = head_.IsOrdinary();
  const bool is_write = be16toh(head_.command) == kWrite;
  const size_t length = be32toh(head_.length);
  if (is_ordinary && is_write) {
    if (payload_.size == 0) payload_ = loop_.pool.Take(length);
    if (!Fill(payload_, payload_filled_)) return false;
  }
  if (front_->is_holding_) return false;
  Delegation* delegation = front_->delegation();
  if (delegation != nullptr && is_ordinary && delegation->Covers(be64toh(head_.offset), length)) {
    if (!Begin(*delegation)) return false;
  } else {
    if (delegation != nullptr) delegation->Close();
    Pass(head_);
    passed_.insert(passed_.end(), payload_.data(), payload_.data() + payload_.size);
    if (is_write && !is_ordinary) passing_bytes_ = length;
    front_->CountPassed(is_ordinary);
  }
  head_filled_ = payload_filled_ = 0;
  payload_ = {};
  return true;
}

bool Client::PassPayload() {
  uint8_t part[4 * kBlockBytes];
  const size_t count = Take(part, std::min(passing_bytes_, sizeof part));
  if (count == 0) return false;
  passed_.insert(passed_.end(), part, part + count);
  passing_bytes_ -= count;
  Tell();
  return true;
}

bool Client::Begin(Delegation& delegation) {
  if (open_.size() >= kOpenMax || !delegation.HasRoom(payload_.size)) return false;
  if (reading_bytes_ + unsent_bytes() >= kReadingBytesMax) return false;
  open_.emplace_hint(open_.end(), ++last_, head_);
  auto answer = [this, weak = weak_from_this(), number = last_](const Bytes& bytes) {
    if (!weak.expired()) Answer(number, bytes);
  };
  const uint64_t offset = be64toh(head_.offset);
  switch (be16toh(head_.command)) {
    case kRead:
      reading_bytes_ += be32toh(head_.length);
      delegation.Read(offset, be32toh(head_.length), std::move(answer));
      break;
    case kWrite:
      front_->written_bytes_ += payload_.size;
      delegation.Write(offset, payload_, be16toh(head_.flags) == kFua, std::move(answer));
      break;
    default:
      delegation.Flush(std::move(answer));
  }
  return true;
}

void Client::Answer(uint64_t number, const Bytes& bytes) {
  const Head head = open_.extract(number).mapped();
  if (bytes.size > 0 && is_structured_) {
    const auto length = static_cast<uint32_t>(sizeof head.offset + bytes.size);
    const DataChunk chunk{.cookie = head.cookie, .length = htobe32(length), .offset = head.offset};
    Put(&chunk, sizeof chunk);
  } else {
    const SimpleReply reply{.cookie = head.cookie};
    Put(&reply, sizeof reply);
  }
  Put(bytes);
  reading_bytes_ -= bytes.size;
  loop_.answered++;
  Wake();
}

void Client::Pass(const Head& head) {
  const auto bytes = std::bit_cast<std::array<uint8_t, sizeof head>>(head);
  passed_.insert(passed_.end(), bytes.begin(), bytes.end());
  unreplied_++;
  Tell();
}

// Passes the unanswered requests to JavaScript. A write is already in the log and must not be
// sequenced again, so it becomes a flush with the same cookie. That has the same reply, which is
// sent when all replicas have the write.
void Client::PassOpen() {
  for (const auto& [number, head] : std::exchange(open_, {})) {
    const bool is_write = be16toh(head.command) == kWrite;
    Pass(is_write ? Head{head.magic, 0, htobe16(kFlush), head.cookie, 0, 0} : head);
  }
  reading_bytes_ = 0;
}

}  // namespace mycelium::storage
