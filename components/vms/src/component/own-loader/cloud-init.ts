/** Checks what a new VM is given for cloud-init. No message quotes it, since it holds secrets. */
import { UsageError } from '@mycelium/component'
import { decodeText } from '@mycelium/component/core'
import { publicKeyLine } from '@mycelium/component/ssh-key'
import { USER_DATA_BYTES_MAX } from '../../schemas/own-loader.ts'

export interface CloudFields {
  cloudInit?: string
  sshKeys?: string[]
}

/** The formats of user data that are text. cloud-init silently ignores anything else. */
const FORMATS = /^(?:#!|#cloud-(?:config|boothook)|#include|#part-handler|## ?template:|#ps1)/i
const MULTIPART = /^(?:content-type:|mime-version:|from )/i

/**
 * Returns the fields in the form in which they are stored. Idempotent.
 * @throws {UsageError} the guest could not use one of them
 */
export function cleanCloudFields({ cloudInit, sshKeys = [] }: CloudFields): CloudFields {
  return {
    ...(cloudInit !== undefined && { cloudInit: cleanUserData(cloudInit) }),
    ...(sshKeys.length > 0 && { sshKeys: [...new Set(sshKeys.map(publicKeyLine))] }),
  }
}

function cleanUserData(given: string): string {
  const text = decodeText(Buffer.from(given)).trimStart()
  if (Buffer.byteLength(text) > USER_DATA_BYTES_MAX)
    throw new UsageError(`user data may have at most ${USER_DATA_BYTES_MAX} bytes`)
  if (FORMATS.test(text) || MULTIPART.test(text)) return text
  throw new UsageError(
    'cloud-init would ignore this user data: begin it with #cloud-config, or with #! for a script',
  )
}
