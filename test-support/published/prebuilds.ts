/** Lists the native files that the published packages must contain. */

export const ARCHITECTURES: readonly string[] = ['x64', 'arm64']

const OF_LIBRARIES: Readonly<Record<string, readonly string[]>> = {
  ram: ['ram.node', 'uffd_shim.so'],
  rhizomorph: ['links.node'],
  endophyte: [
    'device_memory.so',
    'hole_log.so',
    'network_card.so',
    'tpm_state.so',
    'mycelium-guard',
  ],
  images: [
    'mycelium-init',
    'mycelium-keepalive',
    'mycelium-load',
    'mycelium-memory',
    'mycelium-wrappers',
    'mycelium-serial',
  ],
  gateway: ['tap.node'],
  storage: ['storage.node', 'mycelium-fuse'],
  cni: ['mycelium-cni'],
}

/** The files in `prebuilds/linux-ARCH` of each package. The command has those of all libraries. */
export const PREBUILDS: Readonly<Record<string, readonly string[]>> = {
  ...OF_LIBRARIES,
  node: Object.values(OF_LIBRARIES).flat(),
}
