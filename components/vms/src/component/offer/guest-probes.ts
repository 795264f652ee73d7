/** The probes that start a guest. They load late, so a node without QEMU never loads them. */
export { probeAccelerator, probeOffloads, probeTiers, whyNoTpm } from '@mycelium/endophyte'
