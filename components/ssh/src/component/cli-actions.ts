import { readBounded } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { publicKeyLine } from '@mycelium/component/ssh-key'
import { KEY_FILE_BYTES_MAX } from '../constants.ts'

export interface KeyFile {
  readonly person: string
  readonly file: string
  readonly label?: string
}

/** Reads the input of `mycelium ssh add`. */
export async function readKey({ file, ...owner }: KeyFile) {
  const content = await readBounded({ file, what: 'the key', bytesMax: KEY_FILE_BYTES_MAX })
  // It is read here too, so that a private key never leaves this machine.
  return { ...owner, publicKey: publicKeyLine(decodeText(content)) }
}
