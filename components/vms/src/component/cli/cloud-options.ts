/** Reads `--cloud-init` and `--ssh-key`. */
import { readBounded } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { cleanCloudFields, type CloudFields } from '../own-loader/cloud-init.ts'
import { USER_DATA_BYTES_MAX } from '../../schemas/own-loader.ts'

export interface CloudOptions {
  readonly cloudInit?: string | undefined
  readonly sshKey?: readonly string[] | undefined
}

/** Matches a key, as opposed to the path of one. */
const KEY = /\sAAAA|PRIVATE KEY|\n/

/**
 * Returns the fields for `vm.create`. They are checked here too, so that a private key never leaves
 * this machine.
 *
 * @throws {UsageError} a file cannot be read, or the guest could not use its content
 */
export async function readCloudOptions({
  cloudInit,
  sshKey = [],
}: CloudOptions): Promise<CloudFields> {
  const sshKeys: string[] = []
  for (const given of sshKey)
    sshKeys.push(...splitKeys(KEY.test(given) ? given : await read(given, 'the key')))
  return cleanCloudFields({
    sshKeys,
    ...(cloudInit !== undefined && { cloudInit: await read(cloudInit, 'user data') }),
  })
}

async function read(file: string, what: 'the key' | 'user data'): Promise<string> {
  return decodeText(await readBounded({ file, what, bytesMax: USER_DATA_BYTES_MAX }))
}

/** Splits a file like `authorized_keys`. Any other text is one key. */
function splitKeys(text: string): readonly string[] {
  const lines = text.split('\n').filter((line) => /^\s*[^#\s]/.test(line))
  return lines.length > 1 && lines.every((line) => KEY.test(line)) ? lines : [text]
}
