import { clientOf, EXIT_OK } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readBounded,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { publicKeyLine } from '@mycelium/component/ssh-key'
import { KEY_FILE_BYTES_MAX } from '../constants.ts'
import { SSH_COMMANDS } from './commands.ts'

export type Options = NodeOptions & { readonly label?: string }

/** Runs `mycelium ssh add`. */
export async function addKey(
  [person = '', file = '']: readonly string[],
  options: Options,
  context: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal: context.signal }
  const content = await readBounded({ file, what: 'the key', bytesMax: KEY_FILE_BYTES_MAX })
  // It is read here too, so that a private key never leaves this machine.
  const input = { person, label: options.label, publicKey: publicKeyLine(decodeText(content)) }
  const key = await clientOf(SSH_COMMANDS)('ssh.add', input, init)
  context.result('mycelium.ssh.add/1', key, () => [`Added ${key.name}, ${key.fingerprint}`])
  return EXIT_OK
}
