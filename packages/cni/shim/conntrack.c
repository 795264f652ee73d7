#include "conntrack.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netlink.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

// One direction of a flow, in network byte order.
typedef struct {
  uint32_t source, target;
  uint16_t source_port, target_port;
} Tuple;

// A run of netlink attributes, or the value of one.
typedef struct {
  const char* at;
  size_t length;
} Bytes;

typedef struct {
  struct nlmsghdr head;
  struct nfgenmsg family;
  char attributes[128];  // A tuple takes 52 bytes.
} Request;

static int Fail(void) {
  perror("conntrack");
  return EXIT_FAILURE;
}

// Returns the value of the attribute `type`, or an empty value if there is none.
static Bytes Find(Bytes all, int type) {
  for (size_t at = 0; at + NLA_HDRLEN <= all.length;) {
    struct nlattr head;
    memcpy(&head, all.at + at, sizeof head);
    if (head.nla_len < NLA_HDRLEN || head.nla_len > all.length - at) break;
    if ((head.nla_type & NLA_TYPE_MASK) == type) {
      return (Bytes){all.at + at + NLA_HDRLEN, head.nla_len - NLA_HDRLEN};
    }
    at += NLA_ALIGN(head.nla_len);
  }
  return (Bytes){NULL, 0};
}

static bool Read(Bytes all, int type, void* value, size_t length) {
  const Bytes found = Find(all, type);
  if (found.length != length) return false;
  memcpy(value, found.at, length);
  return true;
}

// Parses a tuple. Returns false unless it is a UDP tuple.
static bool ReadTuple(Bytes all, Tuple* tuple) {
  const Bytes addresses = Find(all, CTA_TUPLE_IP), ports = Find(all, CTA_TUPLE_PROTO);
  uint8_t protocol;
  return Read(ports, CTA_PROTO_NUM, &protocol, 1) && protocol == IPPROTO_UDP &&
         Read(addresses, CTA_IP_V4_SRC, &tuple->source, 4) &&
         Read(addresses, CTA_IP_V4_DST, &tuple->target, 4) &&
         Read(ports, CTA_PROTO_SRC_PORT, &tuple->source_port, 2) &&
         Read(ports, CTA_PROTO_DST_PORT, &tuple->target_port, 2);
}

static void PrintFlow(const struct nlmsghdr* message) {
  const size_t heads = NLMSG_SPACE(sizeof(struct nfgenmsg));
  if (message->nlmsg_len < heads) return;
  const Bytes all = {(const char*)message + heads, message->nlmsg_len - heads};
  Tuple both[2];
  if (Find(all, CTA_ZONE).length > 0 || !ReadTuple(Find(all, CTA_TUPLE_ORIG), &both[0]) ||
      !ReadTuple(Find(all, CTA_TUPLE_REPLY), &both[1])) {
    return;
  }
  for (int i = 0; i < 2; i++) {
    printf("%u %u %u %u%c", ntohl(both[i].source), ntohs(both[i].source_port),
           ntohl(both[i].target), ntohs(both[i].target_port), i == 0 ? ' ' : '\n');
  }
}

static Request NewRequest(int type, int flags) {
  return (Request){.head = {.nlmsg_len = NLMSG_SPACE(sizeof(struct nfgenmsg)),
                            .nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | type,
                            .nlmsg_flags = NLM_F_REQUEST | flags},
                   .family = {.nfgen_family = AF_INET, .version = NFNETLINK_V0}};
}

// Appends an attribute. A nested one has no value, and is closed by `EndNest`.
static struct nlattr* Add(Request* request, int type, const void* value, size_t length) {
  // SAFETY: the request is aligned to 4 bytes, as its length is.
  struct nlattr* head = (struct nlattr*)((char*)request + request->head.nlmsg_len);
  *head = (struct nlattr){.nla_len = NLA_HDRLEN + length, .nla_type = type};
  if (length > 0) memcpy((char*)head + NLA_HDRLEN, value, length);
  request->head.nlmsg_len += NLA_ALIGN(head->nla_len);
  return head;
}

static void EndNest(Request* request, struct nlattr* head) {
  head->nla_type |= NLA_F_NESTED;
  head->nla_len = (char*)request + request->head.nlmsg_len - (char*)head;
}

static void AddTuple(Request* request, const Tuple* tuple) {
  const uint8_t protocol = IPPROTO_UDP;
  struct nlattr* whole = Add(request, CTA_TUPLE_ORIG, NULL, 0);
  struct nlattr* addresses = Add(request, CTA_TUPLE_IP, NULL, 0);
  Add(request, CTA_IP_V4_SRC, &tuple->source, 4);
  Add(request, CTA_IP_V4_DST, &tuple->target, 4);
  EndNest(request, addresses);
  struct nlattr* ports = Add(request, CTA_TUPLE_PROTO, NULL, 0);
  Add(request, CTA_PROTO_NUM, &protocol, 1);
  Add(request, CTA_PROTO_SRC_PORT, &tuple->source_port, 2);
  Add(request, CTA_PROTO_DST_PORT, &tuple->target_port, 2);
  EndNest(request, ports);
  EndNest(request, whole);
}

// Sends the request and prints the flows in the response. Sets errno on failure.
static bool Exchange(int kernel, const Request* request) {
  if (send(kernel, request, request->head.nlmsg_len, 0) < 0) return false;
  // The kernel puts at most 32 KiB into one datagram.
  static struct nlmsghdr answer[32768 / sizeof(struct nlmsghdr)];
  for (;;) {
    ssize_t length = recv(kernel, answer, sizeof answer, 0);
    if (length < 0) return false;
    for (struct nlmsghdr* one = answer; NLMSG_OK(one, length); one = NLMSG_NEXT(one, length)) {
      if (one->nlmsg_type == NLMSG_DONE || one->nlmsg_type == NLMSG_ERROR) {
        int status;  // Both payloads start with 0 or a negated errno.
        memcpy(&status, NLMSG_DATA(one), sizeof status);
        errno = -status;
        return status == 0;
      }
      PrintFlow(one);
    }
  }
}

int ListFlows(void) {
  const int kernel = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
  const Request request = NewRequest(IPCTNL_MSG_CT_GET, NLM_F_DUMP);
  return kernel >= 0 && Exchange(kernel, &request) && fflush(stdout) == 0 ? EXIT_SUCCESS : Fail();
}

int DeleteFlows(void) {
  const int kernel = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
  if (kernel < 0) return Fail();
  Tuple read;
  while (scanf("%u %hu %u %hu %*u %*u %*u %*u", &read.source, &read.source_port, &read.target,
               &read.target_port) == 4) {
    const Tuple tuple = {htonl(read.source), htonl(read.target), htons(read.source_port),
                         htons(read.target_port)};
    Request request = NewRequest(IPCTNL_MSG_CT_DELETE, NLM_F_ACK);
    AddTuple(&request, &tuple);
    if (!Exchange(kernel, &request) && errno != ENOENT) return Fail();
  }
  return EXIT_SUCCESS;
}
