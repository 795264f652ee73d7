/** Reads what ufw and firewalld say, and builds the commands that open ports in them. */
import { formatPorts, parsePortRange, type Ports } from '@mycelium/component/core'

export interface Firewall {
  readonly name: 'ufw' | 'firewalld'
  /** The ports that its rules are known to open. */
  readonly open: readonly Ports[]
}

/** A program and its arguments. */
export type FirewallCommand = readonly [program: string, ...args: string[]]

/**
 * Parses the output of `ufw status`, and returns undefined if ufw is inactive. A rule counts even
 * if it admits only some sources, because its owner has then made a choice.
 */
export function parseUfwStatus(text: string): Firewall | undefined {
  if (!/^Status: active$/m.test(text)) return undefined
  const rules = text.split('\n').filter((line) => / ALLOW(?! OUT| FWD)/.test(line))
  return { name: 'ufw', open: rules.flatMap((line) => parseRule(line.split(' ')[0] ?? '')) }
}

/** Parses the output of `firewall-cmd --list-ports`. */
export function parseFirewalldPorts(text: string): Firewall {
  return { name: 'firewalld', open: text.split(/\s+/).flatMap(parseRule) }
}

/** Parses ports such as `80,7750:7756/tcp`. Without a protocol, a rule is for both. */
function parseRule(rule: string): Ports[] {
  const [list = '', named] = rule.split('/')
  const ranges = list.split(',').flatMap((one) => parsePortRange(one.replace(':', '-')) ?? [])
  return (['tcp', 'udp'] as const)
    .filter((protocol) => protocol === (named ?? protocol))
    .flatMap((protocol) => ranges.map((range) => ({ protocol, ...range })))
}

/** Returns those of the wanted ports that no single rule opens. */
export function closedPorts({ open }: Firewall, wanted: readonly Ports[]): Ports[] {
  return wanted.filter(
    ({ protocol, first, last }) =>
      !open.some((rule) => rule.protocol === protocol && rule.first <= first && rule.last >= last),
  )
}

/** Returns the commands that open ports now, and after each boot. */
export function openingCommands({ name }: Firewall, ports: readonly Ports[]): FirewallCommand[] {
  if (name === 'ufw')
    return ports.map((one) => ['ufw', 'allow', formatPorts(one, ':'), 'comment', 'mycelium'])
  // A reload would discard the runtime rules of other programs, so both sets are changed instead.
  const options = ports.map((one) => `--add-port=${formatPorts(one)}`)
  return [
    ['firewall-cmd', ...options],
    ['firewall-cmd', '--permanent', ...options],
  ]
}
