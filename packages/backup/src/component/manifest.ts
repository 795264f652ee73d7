/** What a node stores with each backup. Every later version must read these formats. */
import { NotReadyError } from '@mycelium/component'
import { LAN_COMMANDS } from '@mycelium/lan'
import { VOLUME_COMMANDS } from '@mycelium/storage/component'
import { vmTemplate } from '@mycelium/vms'
import * as z from 'zod'
import { VOLUME_KEY_PREFIX } from './constants.ts'

const version = z.literal(1)

const guest = z.object({
  /** It is 2 if the VM has `extras`, without which earlier releases would restore it. */
  version: z.literal([1, 2]),
  kind: z.enum(['project', 'vm']),
  vm: vmTemplate,
  /** What a project's last deploy has set outside its disk. */
  deployment: z.unknown().optional(),
  /** Its ports on the LAN, and the address that they had. */
  lan: LAN_COMMANDS['house.publish'].input
    .unwrap()
    .omit({ vm: true })
    .extend({ address: z.string().optional() })
    .optional(),
})

const volume = z.object({
  version,
  kind: z.literal('volume'),
  id: z.string(),
  volume: VOLUME_COMMANDS['volume.create'].input,
})

const subject = z.discriminatedUnion('kind', [guest, volume])

/** A project, a VM or a volume, with all that is needed to create another like it. */
export type Subject = z.output<typeof subject>
export type Guest = z.output<typeof guest>

const MANIFESTS = {
  subject,
  /** One file of a boot image. The disk of the backup is that file, padded with zeroes. */
  image: z.object({
    version,
    kind: z.literal('image'),
    fileBytes: z.int(),
    kernelArguments: z.string(),
    hasDisk: z.boolean(),
  }),
  /** The disk of this backup is the result of `kv backup`, padded with zeroes. */
  network: z.object({
    version,
    kind: z.literal('network'),
    network: z.object({ id: z.string(), name: z.string() }),
    stateBytes: z.int(),
    /** The result of `identity backup` on the node that ran the backup, and what opens it. */
    identity: z.object({ backup: z.string(), passphrase: z.string() }),
    /** That node's settings which are not defaults. */
    config: z.record(z.string(), z.unknown()),
    /** The decided policies. Earlier releases saved none. */
    policies: z.record(z.string(), z.string()).optional(),
    /** What the network had and no backup holds, such as `process counter`. */
    excluded: z.array(z.string()).optional(),
    /** All members, with their multiaddrs. */
    members: z.array(
      z.object({ node: z.string(), name: z.string().optional(), addresses: z.array(z.string()) }),
    ),
    /** Everything that the network had, including VMs without a disk. */
    subjects: z.array(subject),
  }),
}

export type Manifest<Kind extends keyof typeof MANIFESTS> = z.output<(typeof MANIFESTS)[Kind]>

/** @throws {NotReadyError} it is of a later version, or another program has written it */
export function parseManifest<Kind extends keyof typeof MANIFESTS>(
  kind: Kind,
  value: unknown,
): Manifest<Kind> {
  const { data } = MANIFESTS[kind].safeParse(value)
  // SAFETY: it is the schema of this kind.
  if (data) return data as Manifest<Kind>
  throw new NotReadyError('this version cannot read the settings in that backup', {
    fix: 'update mycelium',
  })
}

export const nameOf = (one: Subject): string =>
  one.kind === 'volume' ? one.volume.name : one.vm.settings.name

/** Returns the name of a subject's backups, which is unique among all kinds. */
export const keyOf = (one: Subject): string =>
  (one.kind === 'volume' ? VOLUME_KEY_PREFIX : '') + nameOf(one)

/** Returns what distinguishes a subject from others that have had its name. */
export const idOf = (one: Subject): string => (one.kind === 'volume' ? one.id : one.vm.id)

export const hasDisk = (one: Subject): boolean => one.kind === 'volume' || one.vm.hasDisk

/** Returns the key that a user means by a name. A project or a VM hides a volume of its name. */
export function chooseKey(keys: readonly string[], name: string): string | undefined {
  return [name, VOLUME_KEY_PREFIX + name].find((key) => keys.includes(key))
}
