/* Does the work that a guest leaves to its virtio card: checksums, and the segmentation of TCP over
 * IPv4 (virtio 1.2, 5.1.6.2). */
#ifndef MYCELIUM_CARD_OFFLOAD_H
#define MYCELIUM_CARD_OFFLOAD_H

#include <linux/virtio_net.h>
#include <stddef.h>
#include <stdint.h>

/* Takes a complete frame in two parts, which are valid only during the call. */
typedef void frame_sink(const uint8_t *head, size_t head_bytes, const uint8_t *data,
                        size_t data_bytes);

/* Gives the complete frames for one of the guest's to `sink`. None is longer than the guest's.
 * Neither header nor frame is trusted: if they contradict each other, or ask for an offload that
 * the card does not offer, there are no frames. The frame is modified. */
void finish_frame(const struct virtio_net_hdr *header, uint8_t *frame, size_t bytes,
                  frame_sink *sink);

#endif
