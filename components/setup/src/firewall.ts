/** Notices ufw or firewalld, and opens the node's ports in it if the owner agrees. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { NotReadyError } from '@mycelium/component'
import { type CommandContext, type LocalConfig } from '@mycelium/component/cli'
import { firewallPortsOf, formatPorts, type Ports, portUsesOf } from '@mycelium/component/core'
import { messageOf } from '@mycelium/interface/errors'
import {
  closedPorts,
  type Firewall,
  type FirewallCommand,
  openingCommands,
  parseFirewalldPorts,
  parseUfwStatus,
} from './core/firewall.ts'
import type { Answer } from './core/setup-plan.ts'
import { isAccepted } from './is-accepted.ts'

/** The timeout of one command. Both programs are written in Python, and start slowly on a Pi. */
const COMMAND_MS_MAX = 30_000

type Asker = Pick<CommandContext, 'signal' | 'note'>

/** Returns the ports that a firewall must admit for a node. */
export function portsOfNode(config: LocalConfig): Ports[] {
  return firewallPortsOf(portUsesOf(config))
}

/**
 * Opens the wanted ports in an active firewall, or else prints the commands for that. Rejects with
 * `ERR_NODE_NOT_READY` only if the answer is `true` and a command fails.
 */
export async function offerPorts(
  wanted: readonly Ports[],
  answer: Answer,
  context: Asker,
): Promise<void> {
  const { signal, note } = context
  const firewall = wanted.length === 0 ? undefined : await findFirewall(signal)
  const closed = firewall ? closedPorts(firewall, wanted) : wanted
  if (closed.length === 0) return
  const list = closed.map((ports) => formatPorts(ports)).join(', ')
  if (firewall === undefined) {
    if (answer !== true) return
    return note(
      'Neither ufw nor firewalld is active, so no port was opened. ' +
        `Any other rules of iptables or nftables must admit ${list}.`,
    )
  }
  const commands = openingCommands(firewall, closed)
  const isRoot = process.geteuid?.() === 0
  const question = `The firewall ${firewall.name} is active. Open the node's ports (${list})?`
  if (answer === true || (isRoot && (await isAccepted(answer, question, context)))) {
    try {
      for (const command of commands) await run(command, signal)
      return note(`Opened ${list} in ${firewall.name}.`)
    } catch (cause) {
      signal.throwIfAborted()
      if (answer === true) throw new NotReadyError(`--open-ports: ${messageOf(cause)}`, { cause })
      note(`warning: ${messageOf(cause)}`)
    }
  }
  note(`warning: ${firewall.name} is active, and may block other machines. To open the ports:`)
  for (const command of commands) note(`  sudo ${command.join(' ')}`)
}

/** Returns the active firewall. A program that is missing or fails counts as inactive. */
async function findFirewall(signal: AbortSignal): Promise<Firewall | undefined> {
  const attempt = async (...command: FirewallCommand): Promise<string | undefined> =>
    await run(command, signal).catch(() => void signal.throwIfAborted())
  const status = await attempt('ufw', 'status')
  const ufw = status === undefined ? await readUfwSetting() : parseUfwStatus(status)
  if (ufw !== undefined) return ufw
  if ((await attempt('firewall-cmd', '--state')) === undefined) return undefined
  // For any other user, polkit would ask for a password.
  const ports = process.geteuid?.() === 0 ? await attempt('firewall-cmd', '--list-ports') : ''
  return parseFirewalldPorts(ports ?? '')
}

/** Only root may ask ufw, but every user may read whether it is enabled. */
async function readUfwSetting(): Promise<Firewall | undefined> {
  const settings = await readFile('/etc/ufw/ufw.conf', 'utf8').catch(() => '')
  return /^ENABLED=yes$/m.test(settings) ? { name: 'ufw', open: [] } : undefined
}

/** Resolves to the output of a command. Rejects with the last line of its complaint. */
async function run([program, ...args]: FirewallCommand, signal: AbortSignal): Promise<string> {
  // After `su`, root's PATH lacks ufw and the iptables that it runs.
  const PATH = `${process.env['PATH'] ?? '/usr/bin'}:/usr/sbin:/sbin`
  const options = { env: { ...process.env, PATH, LC_ALL: 'C' }, signal, timeout: COMMAND_MS_MAX }
  try {
    return (await promisify(execFile)(program, args, options)).stdout
  } catch (cause) {
    const { stderr, message } = cause as Error & { readonly stderr?: string }
    const why = (stderr?.trim() || message.trim()).split('\n').at(-1)
    throw new Error(`${[program, ...args].join(' ')} failed: ${why}`, { cause })
  }
}
