import { EXIT_USAGE } from '@mycelium/component'
import { advisedCommands } from '../../core/advice.ts'
import type { CliProcess } from '../cli-process.ts'
import type { DrillNode } from '../drill-node.ts'
import type { DrillLan, DrillLanDeps } from '../project/lan.ts'
import { DrillFailedError } from '../until.ts'
import type { Observer, Verdict } from './observer.ts'
import { DATABASE_PORT, HTTPS_NAME, PROJECT } from './project.ts'

/** How long the owner leaves a finding to the network, before following its advice. */
const PATIENCE_MS = 30_000
/** The same for advice that begins with "wait". */
const WAITING_MS = 180_000
/** How long the owner waits before typing the same command again. */
const REPEAT_MS = 90_000
/**
 * The owner gives up when nothing has changed for this long. The warning about a disk that has hung
 * stays for five minutes.
 */
const STUCK_MS = 360_000
const SETTLE_MS_MAX = 600_000
const WELL = 'All is well. Any one machine may fail.'

type Finding = Verdict['findings'][number]

/**
 * An owner who knows only what the verdict says, and has no Compose file at hand. The third rule
 * is that following the verdict's advice as printed leads back to `All is well`.
 */
export class Owner {
  /** The commands that the owner has typed on advice. */
  readonly typed: string[] = []
  readonly #lan: DrillLan
  readonly #observer: Observer
  readonly #deps: DrillLanDeps
  /** When the owner first saw each finding that still stands. */
  #seenAt = new Map<string, number>()
  readonly #typedAt = new Map<string, number>()
  #running: CliProcess | undefined
  #refusal: string | undefined

  constructor(lan: DrillLan, observer: Observer, deps: DrillLanDeps) {
    this.#lan = lan
    this.#observer = observer
    this.#deps = deps
  }

  /** Gives the client the project's present addresses, as one would correct DNS records. */
  async pointClient(at: DrillNode): Promise<void> {
    const { vms, shared } = await at.command('house.list', {})
    const [own, host] = [vms.find(({ vm }) => vm === PROJECT)?.address, shared?.address]
    if (!own || !host) throw new DrillFailedError(`${PROJECT} lacks an address`)
    const site = { host, servername: HTTPS_NAME, ca: await at.type(['https', 'ca']) }
    this.#observer.use({ database: { host: own, port: DATABASE_PORT }, site })
    this.#deps.note(`  the client uses ${own} for PostgreSQL, and ${host} for HTTPS`)
  }

  /** Waits until the survivor's verdict reports a dead machine, which must be its first finding. */
  async noticeDeath(dead: DrillNode): Promise<void> {
    const since = Date.now()
    const check = (): string | undefined => {
      const verdict = this.#observer.verdicts.get(this.#lan.otherThan(dead))
      if (verdict === undefined || verdict.askedAt < since) return 'no answer'
      const at = verdict.findings.findIndex(({ key }) => key === `unreachable/${dead.id}`)
      if (at <= 0) return at === 0 ? undefined : verdict.verdict
      throw new DrillFailedError(
        `rule 3: ${dead.name} is off, but the verdict is: ${verdict.verdict}`,
      )
    }
    await this.#observer.wait(check, `reporting that ${dead.name} is off`)
  }

  /** Follows the advice until all is well on both machines, for the client and by the alerts. */
  async settle(): Promise<void> {
    const since = Date.now()
    let last: { readonly left: string | undefined; readonly since: number } = { left: '', since }
    this.#seenAt.clear()
    this.#typedAt.clear()
    const check = async (): Promise<string | undefined> => {
      if (this.#refusal !== undefined) throw new DrillFailedError(`rule 3: ${this.#refusal}`)
      await this.#followAdvice()
      const left = this.#whatIsLeft(since)
      if (left !== last.left) last = { left, since: Date.now() }
      if (Date.now() - last.since < STUCK_MS) return left
      throw new DrillFailedError(`rule 3: the advice does not help: ${left}`)
    }
    await this.#observer.wait(check, 'rule 3: the way back to "All is well"', SETTLE_MS_MAX)
  }

  #whatIsLeft(since: number): string | undefined {
    const { verdicts, judge, failures } = this.#observer
    for (const node of this.#lan.nodes) {
      const { verdict, askedAt = 0, findings = [] } = verdicts.get(node) ?? {}
      if (askedAt < since) return `${node.name} gives no verdict`
      if (verdict !== WELL) return `${verdict} -> ${findings[0]?.fix ?? 'no advice'}`
    }
    const askedAt = Math.min(...[...verdicts.values()].map((one) => one.askedAt))
    if (failures.size > 0 || judge.servedAt < askedAt) return 'the client fails'
    if (this.#running) return `mycelium ${this.typed.at(-1)} does not end`
    return judge.hasOpenAlert ? 'an alert has no all-clear' : undefined
  }

  async #followAdvice(): Promise<void> {
    const [node, verdict] = [...this.#observer.verdicts][0] ?? []
    if (node === undefined || verdict === undefined) return
    const now = Date.now()
    const findings = verdict.findings.filter(({ severity }) => severity !== 'advice')
    this.#seenAt = new Map(findings.map(({ key }) => [key, this.#seenAt.get(key) ?? now]))
    if (this.#running) return
    for (const finding of findings) {
      const patienceMs = finding.fix.startsWith('wait') ? WAITING_MS : PATIENCE_MS
      if (verdict.askedAt - this.#seenAt.get(finding.key)! < patienceMs) continue
      const words = advisedCommands(finding.fix).find(
        (one) => now - (this.#typedAt.get(one.join(' ')) ?? 0) >= REPEAT_MS,
      )
      if (words === undefined) continue
      if (this.#namesClientAddress(findings, finding)) await this.pointClient(node)
      return this.#type(node, words)
    }
  }

  /** Whether the advice accepts a change of an address that the client still uses. */
  #namesClientAddress(all: readonly Finding[], { fix }: Finding): boolean {
    const said = all.filter((one) => one.fix === fix && one.key.startsWith('address-changed'))
    const named = said.flatMap(({ message }) => message.match(/\d+(?:\.\d+){3}/g) ?? [])
    return this.#observer.addresses.some((address) => named.includes(address))
  }

  /** Types a command, and agrees if it asks. Its failure is no fault, but a usage error is. */
  #type(node: DrillNode, words: readonly string[]): void {
    const line = words.join(' ')
    this.#deps.note(`  the owner types on ${node.name}: mycelium ${line}`)
    this.typed.push(line)
    this.#typedAt.set(line, Date.now())
    const command = (this.#running = node.begin(words))
    void command.exited.then((code) => {
      this.#running = undefined
      this.#typedAt.set(line, Date.now())
      if (code === 0) return
      const said = command.errorLines.slice(-2).join(' ')
      if (said.includes('--yes') && !words.includes('--yes')) this.#type(node, [...words, '--yes'])
      else if (code === EXIT_USAGE) this.#refusal = `mycelium ${line} is refused: ${said}`
      else this.#deps.note(`  it ends with ${code}: ${said}`)
    })
  }
}
