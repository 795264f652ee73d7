import type { Finding } from '@mycelium/component'
import { prepareWireGuardProgram } from '@mycelium/images'
import { advisedOf, errorOf, withoutRemedy } from '@mycelium/interface/errors'
import { type ServerInit, WireGuardServer } from '../wireguard-server.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'

/** The delay after a failed trial, which may include a download. */
const RETRY_MS = 30_000
/** How often the cached program's age is checked. */
const RENEW_INTERVAL_MS = 86_400_000
/** The address of a trial's server, whose packets go nowhere (RFC 5737). */
const TRIAL_ADDRESS = '192.0.2.1'
/** The length limit of a cause, which other nodes get too. */
const CAUSE_CHARS_MAX = 200

/** Finds out by a trial whether this node can run WireGuard, before it has to take over. */
export class Readiness {
  readonly #context: Pick<Context, 'clock' | 'logger'>
  #triesAt = 0
  #renewsAt = 0
  /** The command of wireguard-go, if it has worked and has not failed since. */
  command: readonly string[] | undefined
  finding: Finding | undefined

  constructor(context: Pick<Context, 'clock' | 'logger'>) {
    this.#context = context
  }

  /** Downloads and tries WireGuard, if that is due. Never rejects. */
  async check(settings: Omit<ServerInit, 'command'>, signal: AbortSignal): Promise<void> {
    const { clock } = this.#context
    if (this.command || clock.now() < this.#triesAt) return
    try {
      const { command } = await prepareWireGuardProgram({ signal, renew: false })
      await using server = new WireGuardServer(clock, { ...settings, command })
      await server.start(TRIAL_ADDRESS, () => {})
      this.command = command
      this.finding = undefined
    } catch (error) {
      this.#triesAt = clock.now() + RETRY_MS
      if (!signal.aborted) this.failed(error)
    }
  }

  /**
   * Renews an old wireguard-go for the next server that starts. It is apart from the trial, so that
   * a download never delays the VPN. Never rejects.
   */
  async renew(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#context
    if (!this.command || clock.now() < this.#renewsAt) return
    this.#renewsAt = clock.now() + RENEW_INTERVAL_MS
    const onProgress = (step: string): void => logger.log('info', 'WireGuard is renewed', { step })
    try {
      const { command } = await prepareWireGuardProgram({ signal, onProgress })
      this.command &&= command
    } catch (error) {
      if (!signal.aborted) logger.log('warn', 'WireGuard is not renewed', { why: String(error) })
    }
  }

  failed(error: unknown): void {
    const { fix = advisedOf(error).remedy }: Error & { readonly fix?: string } = errorOf(error)
    const why = withoutRemedy(advisedOf(error))
      .trim()
      .replaceAll(/\s+/g, ' ')
      .slice(0, CAUSE_CHARS_MAX)
    this.#context.logger.log('warn', 'WireGuard does not run', { why })
    this.command = undefined
    this.finding = { ...FINDINGS['vpn-server']({ why }), ...(fix !== undefined && { fix }) }
  }
}
