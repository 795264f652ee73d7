/** The fields of VMs that boot by their own loader. Commands, definitions and hosts share them. */
import * as z from 'zod'

export const FIRMWARES = ['bios', 'uefi'] as const
export const DISK_BUSES = ['virtio', 'sata'] as const
export const NETWORK_MODELS = ['virtio', 'e1000'] as const

/** How long a guest has to shut down. systemd gives a service that hangs 90 seconds. */
export const SHUTDOWN_SECONDS = { usual: 120, max: 480 } as const

/** The devices that the guest sees. Both are `virtio` unless it lacks those drivers. */
export function deviceFields() {
  return {
    diskBus: z.enum(DISK_BUSES).exactOptional(),
    networkModel: z.enum(NETWORK_MODELS).exactOptional(),
  }
}

/** The TPM 2.0 and the Secure Boot of a VM with UEFI, and the image in its second CD drive. */
export function extraFields() {
  return {
    tpm: z.boolean().optional(),
    secureBoot: z.boolean().optional(),
    cdrom: z.string().max(64).optional(),
  }
}

/** User data is part of the VM's definition, which every change of the VM writes again. */
export const USER_DATA_BYTES_MAX = 32_768

/** What cloud-init gets in the guest. With either field, the VM has a NoCloud seed. */
export function cloudFields() {
  return {
    /** The user data. It may hold secrets, so no result of a command includes it. */
    cloudInit: z.string().max(USER_DATA_BYTES_MAX).exactOptional(),
    /** The public keys of the image's default user. */
    sshKeys: z.array(z.string().max(4_096)).max(16).exactOptional(),
  }
}
