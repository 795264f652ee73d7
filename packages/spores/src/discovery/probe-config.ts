/** Checks the options of a health probe, and fills in their defaults. */
import { checkRange } from '@mycelium/interface'
import type { HealthCheck, Thresholds } from '../core/discovery/health-check.ts'
import { quoted } from '../quoted.ts'

/** The maximum length of a probe's URL, or of its command with all arguments. */
const TARGET_CHARS_MAX = 4_096
const ADDRESS = /^(?:\[([0-9A-Fa-f:.]+)\]|([^:[\]/\s]+)):(\d{1,5})$/
const HTTP = /^https?:\/\//i
const OPTIONS = ['http', 'tcp', 'command', 'everyMs', 'timeoutMs', 'failAfter', 'passAfter']

export type ProbeTarget =
  | { readonly kind: 'http'; readonly url: string }
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'command'; readonly program: string; readonly args: readonly string[] }

export interface ProbeConfig extends Thresholds {
  readonly target: ProbeTarget
  readonly everyMs: number
  readonly timeoutMs: number
}

/** @throws {RangeError} if an option is invalid */
export function probeConfigOf(check: HealthCheck, endpoints: readonly string[]): ProbeConfig {
  const { everyMs = 5_000, timeoutMs = 2_000, failAfter = 3, passAfter = 1 } = check
  const unknown = Object.keys(check).find((key) => !OPTIONS.includes(key))
  if (unknown !== undefined) {
    throw new RangeError(`health may have ${OPTIONS.join(', ')}, got ${quoted(unknown)}`)
  }
  const target = targetOf(check, endpoints)
  checkRange('health.everyMs', everyMs, [100, 3_600_000])
  checkRange('health.timeoutMs', timeoutMs, [100, 60_000])
  checkRange('health.failAfter', failAfter, [1, 100])
  checkRange('health.passAfter', passAfter, [1, 100])
  return { target, everyMs, timeoutMs, failAfter, passAfter }
}

function targetOf({ http, tcp, command }: HealthCheck, endpoints: readonly string[]): ProbeTarget {
  const given = [http, tcp, command].filter((one) => one !== undefined)
  if (given.length !== 1) {
    throw new RangeError(`health must have one of http, tcp and command, got ${given.length}`)
  }
  const { length } = given.flat().join(' ')
  if (length > TARGET_CHARS_MAX) {
    throw new RangeError(`health must have at most ${TARGET_CHARS_MAX} characters, got ${length}`)
  }
  if (http !== undefined) return httpTarget(http, endpoints)
  if (tcp !== undefined) return tcpTarget(tcp)
  const [program, ...args] = Array.isArray(command) ? (command as readonly string[]) : []
  if (!program || [program, ...args].some((word) => word.includes('\0'))) {
    throw new RangeError('health.command must be a list of a program and its arguments')
  }
  return { kind: 'command', program, args }
}

function httpTarget(text: string, endpoints: readonly string[]): ProbeTarget {
  const base = URL.parse(endpoints.find((one) => HTTP.test(one)) ?? '')
  const url = URL.parse(base && text.startsWith('/') ? base.origin + text : text)
  if (url === null || !HTTP.test(url.href)) {
    throw new RangeError(
      'health.http must be an HTTP URL, or a path if an endpoint is an HTTP URL, ' +
        `got ${quoted(text)}`,
    )
  }
  return { kind: 'http', url: url.href }
}

function tcpTarget(text: string): ProbeTarget {
  const [, ipv6, name, digits] = ADDRESS.exec(text) ?? []
  const host = ipv6 ?? name
  const port = Number(digits)
  if (host === undefined || port < 1 || port > 65_535) {
    throw new RangeError(`health.tcp must be HOST:PORT, got ${quoted(text)}`)
  }
  return { kind: 'tcp', host, port }
}
