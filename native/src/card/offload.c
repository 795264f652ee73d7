#include "offload.h"

#include <linux/if_ether.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <string.h>

#define VLAN_TAG_BYTES 4
/* These bound the work that one frame causes. Linux's smallest segment has 48 bytes. */
enum { VLAN_TAGS_MAX = 2, SEGMENTS_MAX = 2048 };
/* The size of an IPv4 or TCP header without options. */
#define HEAD_BYTES_MIN 20
enum { IP_LENGTH_AT = 2, IP_ID_AT = 4, IP_PROTOCOL_AT = 9, IP_SUM_AT = 10, IP_ADDRESSES_AT = 12 };
enum { TCP_SEQUENCE_AT = 4, TCP_OFFSET_AT = 12, TCP_FLAGS_AT = 13, TCP_SUM_AT = 16 };
/* The TCP flags that only the last segment keeps (FIN, PSH), and that only the first keeps (CWR).
 */
enum { OF_LAST = 0x09, OF_FIRST = 0x80 };

static uint16_t get16(const uint8_t *at) { return (uint16_t)(at[0] << 8 | at[1]); }

static void put16(uint8_t *at, size_t value) {
  at[0] = (uint8_t)(value >> 8);
  at[1] = (uint8_t)value;
}

/* Adds up bytes for the Internet checksum, in the machine's byte order (RFC 1071, 2). */
static uint64_t sum_of(const uint8_t *bytes, size_t count) {
  uint64_t sum = 0;
  uint32_t words[4];
  for (; count >= sizeof words; bytes += sizeof words, count -= sizeof words) {
    memcpy(words, bytes, sizeof words);
    sum += (uint64_t)words[0] + words[1] + words[2] + words[3];
  }
  memset(words, 0, sizeof words);
  memcpy(words, bytes, count);
  return sum + words[0] + words[1] + words[2] + words[3];
}

static void put_checksum(uint8_t *at, uint64_t sum) {
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16);
  const uint16_t checksum = (uint16_t)~sum;
  memcpy(at, &checksum, sizeof checksum);
}

/* The field holds the sum of the pseudo-header. Returns false if it lies outside the frame. */
static bool complete_checksum(uint8_t *frame, size_t bytes, size_t start, size_t offset) {
  if (start + offset + sizeof(uint16_t) > bytes) return false;
  uint8_t *field = frame + start + offset;
  put_checksum(field, sum_of(frame + start, bytes - start));
  /* Both values mean zero, but UDP takes 0 for a missing checksum. */
  if (get16(field) == 0) put16(field, UINT16_MAX);
  return true;
}

/* The offsets of the parts of a frame with TCP over IPv4. */
struct layout {
  size_t ip_at, tcp_at, data_at;
};

static bool read_layout(const uint8_t *frame, size_t bytes, struct layout *layout) {
  size_t ip_at = ETH_HLEN;
  for (;; ip_at += VLAN_TAG_BYTES) {
    if (ip_at > ETH_HLEN + VLAN_TAGS_MAX * VLAN_TAG_BYTES) return false;
    if (ip_at + HEAD_BYTES_MIN > bytes) return false;
    const uint16_t type = get16(frame + ip_at - sizeof type);
    if (type == ETH_P_IP) break;
    if (type != ETH_P_8021Q && type != ETH_P_8021AD) return false;
  }
  const uint8_t *ip = frame + ip_at;
  if (ip[0] < 0x45 || ip[0] > 0x4f || ip[IP_PROTOCOL_AT] != IPPROTO_TCP) return false;
  const size_t tcp_at = ip_at + 4 * (size_t)(ip[0] & 0xf);
  if (tcp_at + HEAD_BYTES_MIN > bytes) return false;
  const size_t data_at = tcp_at + 4 * (size_t)(frame[tcp_at + TCP_OFFSET_AT] >> 4);
  *layout = (struct layout){ip_at, tcp_at, data_at};
  return data_at >= tcp_at + HEAD_BYTES_MIN && data_at <= bytes;
}

/* Rewrites the frame's headers for each segment in turn. */
static void cut_segments(uint8_t *frame, size_t bytes, size_t segment_bytes, frame_sink *sink) {
  struct layout at;
  if (!read_layout(frame, bytes, &at) || bytes - at.data_at > segment_bytes * SEGMENTS_MAX) return;
  uint8_t *ip = frame + at.ip_at, *tcp = frame + at.tcp_at;
  uint8_t flags = tcp[TCP_FLAGS_AT];
  for (size_t from = at.data_at; from < bytes; from += segment_bytes) {
    const bool is_last = bytes - from <= segment_bytes;
    const size_t data_bytes = is_last ? bytes - from : segment_bytes;
    put16(ip + IP_LENGTH_AT, at.data_at - at.ip_at + data_bytes);
    put16(ip + IP_SUM_AT, 0);
    put_checksum(ip + IP_SUM_AT, sum_of(ip, at.tcp_at - at.ip_at));
    tcp[TCP_FLAGS_AT] = is_last ? flags : flags & ~OF_LAST;
    /* The field stands in for the protocol and the length in the pseudo-header. */
    put16(tcp + TCP_SUM_AT, IPPROTO_TCP + at.data_at - at.tcp_at + data_bytes);
    put_checksum(tcp + TCP_SUM_AT, sum_of(ip + IP_ADDRESSES_AT, 2 * sizeof(struct in_addr)) +
                                       sum_of(tcp, at.data_at - at.tcp_at) +
                                       sum_of(frame + from, data_bytes));
    sink(frame, at.data_at, frame + from, data_bytes);

    flags &= ~OF_FIRST;
    put16(ip + IP_ID_AT, get16(ip + IP_ID_AT) + 1u);
    const size_t low = get16(tcp + TCP_SEQUENCE_AT + 2) + data_bytes;
    put16(tcp + TCP_SEQUENCE_AT, get16(tcp + TCP_SEQUENCE_AT) + (low >> 16));
    put16(tcp + TCP_SEQUENCE_AT + 2, low);
  }
}

void finish_frame(const struct virtio_net_hdr *header, uint8_t *frame, size_t bytes,
                  frame_sink *sink) {
  if (header->gso_type == VIRTIO_NET_HDR_GSO_TCPV4) {
    cut_segments(frame, bytes, header->gso_size, sink);
  } else if (header->gso_type == VIRTIO_NET_HDR_GSO_NONE && bytes >= ETH_HLEN) {
    const bool is_complete =
        (header->flags & VIRTIO_NET_HDR_F_NEEDS_CSUM) == 0 ||
        complete_checksum(frame, bytes, header->csum_start, header->csum_offset);
    if (is_complete) sink(frame, ETH_HLEN, frame + ETH_HLEN, bytes - ETH_HLEN);
  }
}
