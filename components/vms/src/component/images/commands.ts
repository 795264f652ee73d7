import { type CommandSpecs, nothing, unixSeconds } from '@mycelium/component'
import * as z from 'zod'
import { FIRMWARES } from '../../schemas/own-loader.ts'

export const imageName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,63}$/, 'must be 1 to 64 of a-z, 0-9 and -, the first a letter')

const image = z.lazy(() =>
  z.object({
    name: z.string(),
    /** SHA-256 in hexadecimal: the same on all nodes. */
    digest: z.string(),
    bytes: z.number(),
    /** True if the image has a disk, so that its VMs keep what they write. */
    hasDisk: z.boolean(),
    /** Absent if the image has a kernel. */
    ownLoader: z
      .object({ firmware: z.enum(FIRMWARES), medium: z.enum(['disk', 'cdrom']) })
      .optional(),
    importedAt: unixSeconds,
  }),
)

const incomingFile = z.string().regex(/^[\w-]{1,64}$/)

const imported = z.lazy(() =>
  z.object({
    name: imageName,
    /** The file's name in the node's incoming directory. The import removes it. */
    file: incomingFile,
    /** The name that the user gave for that file, for error messages. */
    origin: z.string().max(4_096).optional(),
    /**
     * `disk` boots by its own loader, and older daemons refuse it. Its `file` is a directory with
     * the disk as `0`, and any extents of a VMDK as `1`, `2` and so on.
     */
    format: z.enum(['container', 'raw', 'qcow2', 'kernel', 'disk']).default('container'),
    /** For `disk`: its firmware, and the format that it must have. Both are detected by default. */
    boot: z.enum(['auto', ...FIRMWARES]).exactOptional(),
    diskFormat: z.enum(['raw', 'qcow2']).exactOptional(),
    /** For a kernel: its initrd, in the same directory. */
    initrdFile: incomingFile.optional(),
    /**
     * For a kernel: its command line. The default enables the console and what a guest needs
     * for a failover.
     */
    kernelArguments: z.string().max(2_048).optional(),
    /** For a disk: the device of its ext4 root file system. */
    rootDevice: z
      .string()
      .regex(/^\/dev\/vda\d{0,2}$/, 'must be like /dev/vda1')
      .optional(),
    /**
     * For a container: the free space on a disk for its files. If absent, the files are kept in
     * the VM's memory.
     */
    spareMebibytes: z.int().min(16).max(1_048_576).optional(),
  }),
)

const importResult = z.lazy(() =>
  z.object({
    image,
    /** For `disk`: its format, why its firmware was chosen, and the size that an OVA asks for. */
    findings: z
      .object({
        format: z.string(),
        reason: z.string().optional(),
        appliance: z.object({ cpus: z.int(), memoryMebibytes: z.int() }).partial().optional(),
      })
      .optional(),
  }),
)

/** The daemon's commands for VM images. */
export const IMAGE_COMMANDS = {
  'image.import': {
    summary: 'Import a docker save archive or a disk image as a VM image',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    // Unpacks gigabytes, and hashes up to a terabyte.
    silenceMs: 3_600_000,
    input: imported,
    output: importResult,
  },
  'image.upload': {
    summary: 'Import an image whose files the caller sends',
    // An image is unpacked on the node, and serves every namespace.
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    isStreamed: true,
    input: imported,
    output: importResult,
  },
  'image.list': {
    summary: "List this node's images",
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        images: z.array(image),
        /** The images that are being built here for a VM, with the current step. */
        making: z.array(z.object({ name: z.string(), step: z.string() })).optional(),
      }),
    ),
  },
  'image.remove': {
    summary: 'Remove an image from this node; VMs that use it keep running',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    input: z.object({ name: imageName }),
    output: nothing,
  },
} as const satisfies CommandSpecs
