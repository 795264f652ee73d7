import { type CommandSpecs, nothing, unixSeconds } from '@mycelium/component'
import * as z from 'zod'

export const imageName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,63}$/, 'must be 1 to 64 of a-z, 0-9 and -, the first a letter')

const image = z.lazy(() =>
  z.object({
    name: z.string(),
    /** SHA-256 in hexadecimal: the same on all nodes. */
    digest: z.string(),
    bytes: z.number(),
    /** VMs from it keep what they write. */
    hasDisk: z.boolean(),
    importedAt: unixSeconds,
  }),
)

const incomingFile = z.string().regex(/^[\w-]{1,64}$/)

/** What a node can be asked about what VMs boot from. */
export const IMAGE_COMMANDS = {
  'image.import': {
    summary: 'Import a docker save archive or a disk image as a VM image',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // Unpacks and compresses gigabytes.
    silenceMs: 1_800_000,
    input: z.lazy(() =>
      z.object({
        name: imageName,
        /** In the folder of the node for what comes in; it is removed. */
        file: incomingFile,
        /** What messages call that file: the one that a user gave. */
        origin: z.string().max(4_096).optional(),
        format: z.enum(['container', 'raw', 'qcow2', 'kernel']).default('container'),
        /** Beside a kernel, in the same folder: its first file system. */
        initrdFile: incomingFile.optional(),
        /** Of a kernel. Absent: a console, and what a guest needs that goes on elsewhere. */
        kernelArguments: z.string().max(2_048).optional(),
        /** Of a disk: where its root file system is, as ext4. */
        rootDevice: z
          .string()
          .regex(/^\/dev\/vda\d{0,2}$/, 'must be like /dev/vda1')
          .optional(),
        /** Free on a disk for the files of a container. Absent: they lie in the VM's memory. */
        spareMebibytes: z.int().min(16).max(1_048_576).optional(),
      }),
    ),
    output: z.object({ image }),
  },
  'image.list': {
    summary: "List this node's images",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        images: z.array(image),
        /** Those that are made here now, because a VM needs them, and what is done for it. */
        making: z.array(z.object({ name: z.string(), step: z.string() })).optional(),
      }),
    ),
  },
  'image.remove': {
    summary: 'Remove an image from this node; VMs that use it keep running',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    input: z.object({ name: imageName }),
    output: nothing,
  },
} as const satisfies CommandSpecs
