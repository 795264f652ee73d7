/*
 * Configures eth1, the card by which a guest is a device on the LAN. The kernel does IPv6, and this
 * file is the DHCP client (RFC 2131). It broadcasts its renewals too, so it has only one state.
 *
 * The main routing table stays as it is without the card. Clients of published ports arrive on eth0
 * with their addresses from the LAN, and must be answered there. Only the guest's own packets for
 * the LAN's subnet or for a group, and those from the card's address, leave by eth1.
 */
#define _GNU_SOURCE
#include "lan.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fib_rules.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CARD "eth1"
/* Programs list the interfaces when they start, so they wait this long for an address. */
#define BOOT_WAIT_MS 10000
/* The pause between requests doubles up to this, because each costs a checkpoint. */
enum { RETRY_S_MAX = 64, LEASE_S_MIN = 10 };
/* The ARP probes for a leased address, a second apart, and the pause after a conflict. */
enum { PROBES = 2, DECLINE_WAIT_S = 10 };
/* The routing tables with the LAN's subnet and groups, and with its router. */
enum { TABLE_NEAR = 100, TABLE_FAR = 101 };
enum { SERVER_PORT = 67, CLIENT_PORT = 68, COOKIE = 0x63825363, BOOTP_BYTES_MIN = 300 };
enum { DISCOVER = 1, OFFER = 2, REQUEST = 3, DECLINE = 4, ACK = 5, NAK = 6 };
/* The options of RFC 2132. */
enum { PAD = 0, MASK = 1, ROUTER = 3, HOST_NAME = 12, WANTED = 50, LEASE_TIME = 51, TYPE = 53 };
enum { SERVER = 54, PARAMETERS = 55, RENEWAL_TIME = 58, END = 255 };

struct packet {
  struct iphdr ip;
  struct udphdr udp;
  uint8_t operation, hardware, mac_bytes, hops;
  uint32_t id;
  uint16_t seconds, flags;
  uint32_t own, assigned, next_server, relay;
  uint8_t mac[16], unused[192];
  uint32_t cookie;
  uint8_t options[1232];
};

struct __attribute__((packed)) arp {
  struct arphdr head;
  uint8_t sender_mac[ETH_ALEN];
  uint32_t sender;
  uint8_t target_mac[ETH_ALEN];
  uint32_t target;
};

/* What a server has offered or granted. Addresses are in network byte order. */
struct lease {
  uint32_t address, server, router, seconds, renewal_seconds;
  uint8_t prefix;
};

static int card_index;
static uint8_t card_mac[ETH_ALEN];
static const char *host_name;

static int64_t now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* A request of rtnetlink(7). */
static struct {
  struct nlmsghdr head;
  char body[256];
} change;

static void begin(uint16_t type, uint16_t flags, const void *fixed, size_t bytes) {
  memset(&change, 0, sizeof change);
  change.head.nlmsg_len = (uint32_t)NLMSG_LENGTH(bytes);
  change.head.nlmsg_type = type;
  change.head.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
  memcpy(change.body, fixed, bytes);
}

static void add(uint16_t type, const void *value, size_t bytes) {
  char *at = (char *)&change + NLMSG_ALIGN(change.head.nlmsg_len);
  const struct rtattr attribute = {.rta_len = (uint16_t)RTA_LENGTH(bytes), .rta_type = type};
  memcpy(mempcpy(at, &attribute, sizeof attribute), value, bytes);
  change.head.nlmsg_len = (uint32_t)(at - (char *)&change) + attribute.rta_len;
}

static void add_word(uint16_t type, uint32_t value) { add(type, &value, sizeof value); }

/* @returns -1 with `errno` if the kernel refuses, unless it has all that was asked for */
static int commit(void) {
  struct {
    struct nlmsghdr head;
    int error;
  } reply;
  int kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (send(kernel, &change, change.head.nlmsg_len, 0) < 0 ||
      recv(kernel, &reply, sizeof reply, 0) < 0)
    reply.error = -errno;
  close(kernel);
  errno = -reply.error;
  return errno == 0 || errno == EEXIST ? 0 : -1;
}

/* Begins a rule for the packets from `source`, or with 0 for all that the guest itself sends. */
static void begin_rule(uint32_t priority, uint32_t source, uint8_t table) {
  const struct fib_rule_hdr rule = {
      .family = AF_INET, .src_len = source ? 32 : 0, .table = table, .action = FR_ACT_TO_TBL};
  begin(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, &rule, sizeof rule);
  add_word(FRA_PRIORITY, priority);
  if (source)
    add_word(FRA_SRC, source);
  else
    add(FRA_IIFNAME, "lo", sizeof "lo");
}

/* Adds a route that goes with the lease's address. That for the prefix 0 leads to the router. */
static int add_route(const struct lease *lease, uint32_t target, uint8_t prefix) {
  const struct rtmsg route = {.rtm_family = AF_INET,
                              .rtm_dst_len = prefix,
                              .rtm_table = prefix ? TABLE_NEAR : TABLE_FAR,
                              .rtm_protocol = RTPROT_DHCP,
                              .rtm_scope = prefix ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
                              .rtm_type = RTN_UNICAST,
                              .rtm_flags = prefix ? 0 : RTNH_F_ONLINK};
  begin(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, &route, sizeof route);
  add_word(prefix ? RTA_DST : RTA_GATEWAY, target);
  add_word(RTA_OIF, (uint32_t)card_index);
  add_word(RTA_PREFSRC, lease->address);
  return commit();
}

static void begin_address(uint16_t type, uint16_t flags, uint8_t prefix) {
  const struct ifaddrmsg address = {
      .ifa_family = AF_INET, .ifa_prefixlen = prefix, .ifa_index = (uint32_t)card_index};
  begin(type, flags, &address, sizeof address);
}

/* Removes the card's IPv4 address, if it has one. */
static void drop_address(void) {
  begin_address(RTM_DELADDR, 0, 0);
  commit();
}

/* The kernel removes the address and its routes when the lease ends. */
static int use_lease(const struct lease *lease) {
  const uint32_t mask = htonl(UINT32_MAX << (32 - lease->prefix));
  const struct ifa_cacheinfo life = {.ifa_prefered = lease->seconds, .ifa_valid = lease->seconds};
  begin_address(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, lease->prefix);
  add_word(IFA_LOCAL, lease->address);
  add_word(IFA_BROADCAST, lease->address | ~mask);
  add_word(IFA_FLAGS, IFA_F_NOPREFIXROUTE);
  add(IFA_CACHEINFO, &life, sizeof life);
  if (commit() < 0 || add_route(lease, lease->address & mask, lease->prefix) < 0 ||
      add_route(lease, htonl(INADDR_UNSPEC_GROUP), 4) < 0 ||
      add_route(lease, INADDR_BROADCAST, 32) < 0)
    return -1;
  if (!lease->router) return 0;
  /* The guest's own networks come before the LAN's router. */
  begin_rule(30, lease->address, RT_TABLE_MAIN);
  add_word(FRA_SUPPRESS_PREFIXLEN, 0);
  if (commit() < 0) return -1;
  begin_rule(40, lease->address, TABLE_FAR);
  return commit() < 0 ? -1 : add_route(lease, lease->router, 0);
}

/* Opens a socket for the datagrams to DHCP clients. It needs no address, and no port. */
static int open_card(void) {
  struct sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct packet, ip.protocol)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, 3),
      BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct packet, udp.dest)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CLIENT_PORT, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, sizeof(struct packet)),
      BPF_STMT(BPF_RET | BPF_K, 0),
  };
  const struct sock_fprog filter = {.len = sizeof code / sizeof *code, .filter = code};
  const struct sockaddr_ll link = {
      .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_IP), .sll_ifindex = card_index};
  int card = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  setsockopt(card, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
  bind(card, (const struct sockaddr *)&link, sizeof link);
  return card;
}

static uint8_t *put_option(uint8_t *at, uint8_t code, const void *value, size_t bytes) {
  *at++ = code;
  *at++ = (uint8_t)bytes;
  return mempcpy(at, value, bytes);
}

static uint16_t checksum_of(const struct iphdr *header) {
  uint16_t words[sizeof *header / 2];
  uint32_t sum = 0;
  memcpy(words, header, sizeof words);
  for (size_t at = 0; at < sizeof words / sizeof *words; at++) sum += words[at];
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16);
  return (uint16_t)~sum;
}

static void broadcast(int card, uint16_t protocol, const void *packet, size_t bytes) {
  const struct sockaddr_ll all = {.sll_family = AF_PACKET,
                                  .sll_protocol = htons(protocol),
                                  .sll_ifindex = card_index,
                                  .sll_halen = ETH_ALEN,
                                  .sll_addr = {255, 255, 255, 255, 255, 255}};
  sendto(card, packet, bytes, 0, (const struct sockaddr *)&all, sizeof all);
}

/* Sends a message about the address `own`, or about that of the `offer`, or about none. */
static void ask(int card, uint8_t type, uint32_t id, uint32_t own, const struct lease *offer) {
  struct packet packet = {
      .ip = {.version = 4, .ihl = 5, .ttl = 64, .protocol = IPPROTO_UDP, .saddr = own},
      .udp = {.source = htons(CLIENT_PORT), .dest = htons(SERVER_PORT)},
      .operation = 1,
      .hardware = 1,
      .mac_bytes = ETH_ALEN,
      .id = id,
      .own = own,
      .cookie = htonl(COOKIE)};
  const uint8_t wanted[] = {MASK, ROUTER, RENEWAL_TIME};
  memcpy(packet.mac, card_mac, ETH_ALEN);
  uint8_t *at = put_option(packet.options, TYPE, &type, 1);
  if (type != DECLINE) {
    at = put_option(at, PARAMETERS, wanted, sizeof wanted);
    if (host_name) at = put_option(at, HOST_NAME, host_name, strnlen(host_name, 63));
  }
  if (offer) at = put_option(put_option(at, WANTED, &offer->address, 4), SERVER, &offer->server, 4);
  *at++ = END;
  size_t bytes = (size_t)(at - (uint8_t *)&packet);
  const size_t bytes_min = offsetof(struct packet, operation) + BOOTP_BYTES_MIN;
  if (bytes < bytes_min) bytes = bytes_min;
  packet.udp.len = htons((uint16_t)(bytes - sizeof packet.ip));
  packet.ip.daddr = INADDR_BROADCAST;
  packet.ip.tot_len = htons((uint16_t)bytes);
  packet.ip.check = checksum_of(&packet.ip);
  broadcast(card, ETH_P_IP, &packet, bytes);
}

/* Reads one datagram. Returns the type of the reply to `id`, or 0 for anything else. */
static int read_reply(int card, uint32_t id, struct lease *lease) {
  struct packet packet;
  const ssize_t bytes = recv(card, &packet, sizeof packet, MSG_DONTWAIT);
  if (bytes < (ssize_t)offsetof(struct packet, options) || packet.ip.ihl != 5 ||
      packet.operation != 2 || packet.id != id || packet.cookie != htonl(COOKIE) ||
      memcmp(packet.mac, card_mac, ETH_ALEN))
    return 0;
  uint32_t words[256] = {0};
  int type = 0;
  const uint8_t *at = packet.options, *end = (const uint8_t *)&packet + bytes;
  while (at < end && *at != END) {
    if (*at == PAD) {
      at++;
      continue;
    }
    if (end - at < 2 || end - at < 2 + at[1]) return 0;
    if (*at == TYPE && at[1] == 1) type = at[2];
    if (at[1] >= 4) memcpy(&words[*at], at + 2, 4);
    at += 2 + at[1];
  }
  *lease = (struct lease){.address = packet.assigned,
                          .server = words[SERVER],
                          .router = words[ROUTER],
                          .seconds = ntohl(words[LEASE_TIME]),
                          .renewal_seconds = ntohl(words[RENEWAL_TIME]),
                          .prefix = words[MASK] ? (uint8_t)__builtin_popcount(words[MASK]) : 24};
  if (lease->renewal_seconds == 0 || lease->renewal_seconds >= lease->seconds)
    lease->renewal_seconds = lease->seconds / 2;
  const int is_usable = lease->address && (type == OFFER || lease->seconds >= LEASE_S_MIN);
  return type == NAK || is_usable ? type : 0;
}

/* Renews the address `own`, or with 0 asks for any. Returns ACK, NAK, or 0 after `seconds`. */
static int negotiate(uint32_t id, uint32_t own, int seconds, struct lease *lease) {
  struct pollfd card = {.fd = open_card(), .events = POLLIN};
  const int64_t until = now_ms() + 1000 * seconds;
  ask(card.fd, own ? REQUEST : DISCOVER, id, own, NULL);
  int result = 0, has_requested = own != 0;
  for (int64_t left; !result && (left = until - now_ms()) > 0 && poll(&card, 1, (int)left) > 0;) {
    const int type = read_reply(card.fd, id, lease);
    if (has_requested && (type == ACK || type == NAK)) result = type;
    if (has_requested || type != OFFER) continue;
    has_requested = 1;
    ask(card.fd, REQUEST, id, 0, lease);
  }
  close(card.fd);
  return result;
}

/* Returns true if another card answers an ARP probe (RFC 5227) for the address. */
static int is_taken(uint32_t address) {
  const struct sockaddr_ll link = {
      .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_ifindex = card_index};
  struct pollfd card = {.fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0), .events = POLLIN};
  bind(card.fd, (const struct sockaddr *)&link, sizeof link);
  struct arp reply;
  struct arp probe = {
      .head = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)},
      .target = address};
  memcpy(probe.sender_mac, card_mac, ETH_ALEN);
  int result = 0;
  for (int sent = 0; !result && sent < PROBES; sent++) {
    broadcast(card.fd, ETH_P_ARP, &probe, sizeof probe);
    const int64_t until = now_ms() + 1000;
    for (int64_t left; !result && (left = until - now_ms()) > 0 && poll(&card, 1, (int)left) > 0;)
      result = recv(card.fd, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply &&
               reply.head.ar_op == htons(ARPOP_REPLY) && reply.sender == address &&
               memcmp(reply.sender_mac, card_mac, ETH_ALEN);
  }
  close(card.fd);
  return result;
}

/* Gives the address back, so that the server offers another. */
static void decline(uint32_t id, const struct lease *lease) {
  drop_address();
  const int card = open_card();
  ask(card, DECLINE, id, 0, lease);
  close(card);
}

/* @param waiting - is closed when the card has its first address */
static void keep_lease(int waiting) {
  uint32_t own = 0, id = 0;
  int64_t ends_ms = 0;
  (void)!getrandom(&id, sizeof id, GRND_INSECURE);
  for (int retry_s = 1;; retry_s = retry_s < RETRY_S_MAX ? 2 * retry_s : retry_s) {
    struct lease lease;
    if (now_ms() >= ends_ms) own = 0;
    const int result = negotiate(id, own, retry_s, &lease);
    /* A repeated request keeps its id, so that the reply of a slow server still counts. */
    if (result) id++;
    if (result == NAK || (result == ACK && lease.address != own)) drop_address();
    if (result == NAK) {
      own = 0;
      sleep((unsigned)retry_s);
    }
    if (result != ACK) continue;
    char text[INET_ADDRSTRLEN];
    inet_ntop(AF_INET, &lease.address, text, sizeof text);
    if (use_lease(&lease) < 0)
      printf("guest: cannot use %s on the LAN: %s\n", text, strerror(errno));
    else if (lease.address != own)
      printf("guest: has %s on the LAN\n", text);
    fflush(stdout);
    if (waiting >= 0) close(waiting);
    waiting = -1;
    own = lease.address;
    ends_ms = now_ms() + 1000 * (int64_t)lease.seconds;
    retry_s = 1;
    /* The address is used before it is probed, because a conflict is rare and a boot would wait. */
    if (!is_taken(own)) {
      sleep(lease.renewal_seconds > PROBES ? lease.renewal_seconds - PROBES : 0);
      continue;
    }
    decline(id++, &lease);
    printf("guest: gives up %s on the LAN, because another machine has it\n", text);
    fflush(stdout);
    own = 0;
    sleep(DECLINE_WAIT_S);
  }
}

static void set(const char *path, const char *value) {
  int file = open(path, O_WRONLY | O_CLOEXEC);
  if (write(file, value, strlen(value)) < 0) printf("guest: cannot set %s\n", path);
  close(file);
}

static int set_up_card(void) {
  /* The LAN must not learn the addresses of the guest's other interfaces. */
  set("/proc/sys/net/ipv4/conf/" CARD "/arp_ignore", "1");
  set("/proc/sys/net/ipv4/conf/" CARD "/arp_announce", "2");
  /*
   * An ICMP error about a published port must leave by eth0. Without a source, it would be routed
   * to eth1, and get the address of eth0 only afterwards, by the engine's NAT.
   */
  set("/proc/sys/net/ipv4/icmp_errors_use_inbound_ifaddr", "1");
  /* Otherwise a container engine that turns forwarding on would end autoconfiguration. */
  set("/proc/sys/net/ipv6/conf/" CARD "/accept_ra", "2");
  /* A Thread border router announces its network as a route, which the kernel would ignore. */
  set("/proc/sys/net/ipv6/conf/" CARD "/accept_ra_rt_info_max_plen", "64");
  /* Gateways drop IPv6 there, and it would be the default interface for groups. */
  set("/proc/sys/net/ipv6/conf/eth0/disable_ipv6", "1");
  struct ifreq request = {.ifr_name = CARD};
  int control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  int result = ioctl(control, SIOCGIFHWADDR, &request);
  memcpy(card_mac, request.ifr_hwaddr.sa_data, ETH_ALEN);
  request.ifr_flags = IFF_UP | IFF_RUNNING | IFF_MULTICAST;
  if (result == 0) result = ioctl(control, SIOCSIFFLAGS, &request);
  close(control);
  card_index = (int)if_nametoindex(CARD);
  return result;
}

int join_lan(const char *name, const char *own) {
  int ends[2];
  host_name = name;
  if (set_up_card() < 0) return -1;
  if (own) {
    begin_rule(10, inet_addr(own), RT_TABLE_MAIN);
    if (commit() < 0) return -1;
  }
  begin_rule(20, 0, TABLE_NEAR);
  if (commit() < 0 || pipe2(ends, O_CLOEXEC) < 0) return -1;
  const pid_t client = fork();
  if (client == 0) {
    setsid();
    prctl(PR_SET_NAME, "lan-dhcp");
    close(ends[0]);
    keep_lease(ends[1]);
  }
  if (client < 0) return -1;
  close(ends[1]);
  if (poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, BOOT_WAIT_MS) == 0)
    printf("guest: no DHCP server on the LAN has answered yet\n");
  close(ends[0]);
  return 0;
}
