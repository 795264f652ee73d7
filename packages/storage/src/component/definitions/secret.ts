import { type SecretDeps, SharedSecret } from '@mycelium/component/records'
import type { VolumeDefinition } from './definition.ts'
import { VOLUMES_PREFIX } from '../paths.ts'

/** The key of an encrypted volume. */
export const VOLUME_KEY: SharedSecret<VolumeDefinition> = new SharedSecret({
  records: VOLUMES_PREFIX,
  field: 'keys',
  purposeOf: ({ id }) => `key of volume ${id}`,
  usersOf: ({ allow }, fullNodes) => [...fullNodes, ...allow],
  nameOf: ({ name }) => name,
  owner: 'volume',
  contents: {
    'volume-key': {
      title: 'the key of a volume',
      fix:
        'if that machine can still get at a replica or at Ceph, continue with a clone, which has ' +
        'a new key: mycelium clone NAME COPY',
    },
  },
})

/**
 * Returns the volume's key, or undefined if it is not encrypted.
 * @throws {NotReadyError} the key is not sealed for this node
 */
export function openVolumeKey(deps: SecretDeps, volume: VolumeDefinition): Uint8Array | undefined {
  return volume.keys && VOLUME_KEY.open(deps, volume)
}
