import { clientOf } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readBounded,
  renderTable,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { publicKeyLine } from '@mycelium/component/ssh-key'
import { KEY_FILE_BYTES_MAX } from '../constants.ts'
import { SSH_COMMANDS } from './commands.ts'
import { sshLines } from './describe.ts'

export type Verb = 'show' | 'on' | 'off' | 'list' | 'add' | 'remove'
export type Options = NodeOptions & { readonly label?: string }

/** Runs `mycelium ssh VERB`, and prints its result. */
export async function run(
  verb: Verb,
  [subject = '', file = '']: readonly string[],
  options: Options,
  context: CommandContext,
): Promise<void> {
  const call = clientOf(SSH_COMMANDS)
  const init = { paths: pathsOf(options), signal: context.signal }
  const print = (value: object, lines: readonly string[]): void =>
    context.result(`mycelium.ssh.${verb}/1`, value, () => lines.map((one) => context.typed(one)))
  if (verb === 'add') {
    const content = await readBounded({ file, what: 'the key', bytesMax: KEY_FILE_BYTES_MAX })
    // It is read here too, so that a private key never leaves this machine.
    const publicKey = publicKeyLine(decodeText(content))
    const key = await call('ssh.add', { person: subject, label: options.label, publicKey }, init)
    print(key, [`Added ${key.name}, ${key.fingerprint}`])
  } else if (verb === 'remove') {
    print(await call('ssh.remove', { key: subject }, init), [`Removed ${subject}`])
  } else if (verb === 'list') {
    const { keys } = await call('ssh.list', {}, init)
    const rows = keys.map(({ name, fingerprint }) => [name, fingerprint])
    print({ keys }, renderTable(['KEY', 'FINGERPRINT'], rows))
  } else {
    const view = await call(`ssh.${verb}`, {}, init)
    print(view, sshLines(view))
  }
}
