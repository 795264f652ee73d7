import { setTimeout } from 'node:timers/promises'
import type { DrillNode } from '../drill-node.ts'
import {
  BOOT_MS_MAX,
  type Death,
  DEATHS,
  PROTECTED_MS_MAX,
  REDIS_PORT,
  TAKEOVER_MS_MAX,
} from '../failover-options.ts'
import { injectFailure } from '../inject-failure.ts'
import { DrillFailedError } from '../until.ts'
import { WriterProcess } from '../writer-process.ts'
import { Browser } from './browser.ts'
import { DrillLan, type DrillLanDeps, type Parts } from './lan.ts'
import { DEATHS_OF_MACHINE, type ProjectDrillInit } from './options.ts'
import { inSeconds, partOf, type ProjectReport } from './report.ts'
import { SHOP } from './shop.ts'

/** The victim's roles in rotation, the hardest first: it runs the guest, holds the virtual IP. */
const TURNS = [
  { runs: true, holds: true },
  { runs: false, holds: true },
  { runs: true, holds: false },
] as const

interface Clients {
  readonly writer: WriterProcess
  readonly browser: Browser
}

/**
 * Deploys a project on two machines, and fails them while a laptop uses it. Then it replaces a
 * service, and cuts the power of both. A violated guarantee goes into the report. Rejects if the
 * drill is aborted or cannot continue.
 */
export async function drillProject(
  init: ProjectDrillInit,
  deps: DrillLanDeps,
): Promise<ProjectReport> {
  await using lan = await DrillLan.form(deps, init.slack)
  return await new ProjectDrill(lan, init, deps).run()
}

/** The steps of the project drill on an existing LAN. It leaves the shop running. */
export class ProjectDrill {
  readonly #lan: DrillLan
  readonly #init: ProjectDrillInit
  readonly #deps: DrillLanDeps
  #found: Omit<ProjectReport, 'ok' | 'failures'> = {
    deployMs: null,
    kills: [],
    updateGapMs: null,
    rebootMs: null,
    acknowledged: null,
    missing: null,
  }

  constructor(lan: DrillLan, init: ProjectDrillInit, deps: DrillLanDeps) {
    this.#lan = lan
    this.#init = init
    this.#deps = deps
  }

  async run(): Promise<ProjectReport> {
    try {
      await this.#drill()
      return { ok: true, ...this.#found, failures: [] }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ok: false, ...this.#found, failures: [error.message] }
    }
  }

  async #drill(): Promise<void> {
    const { signal, note } = this.#deps
    const { kills, deaths, slack } = this.#init
    const host = await this.#deploy()
    await using browser = new Browser(this.#lan, host)
    const { prefix } = this.#lan.laptop
    await using writer = new WriterProcess({ host, port: REDIS_PORT }, prefix, signal)
    await browser.open(BOOT_MS_MAX)
    await writer.report(BOOT_MS_MAX * slack)
    note(`a laptop reads http://${host}, and writes numbered keys over one connection`)
    for (let number = 0; number < kills; number++) {
      const [round, at] = [Math.floor(number / deaths.length), number % deaths.length]
      const turn = TURNS[(round + at) % TURNS.length] ?? TURNS[0]
      await this.#survive(deaths[at] ?? 'plug', turn, { writer, browser })
    }
    await this.#update({ writer, browser })
    if (this.#init.powerCut) await this.#cutAllPower(browser)
    const { acknowledged, missing, duplicated } = await writer.readBack(slack)
    this.#found = { ...this.#found, acknowledged, missing }
    if (missing + duplicated > 0) {
      throw new DrillFailedError(`${missing} keys are missing, ${duplicated} were written twice`)
    }
  }

  /** Deploys the shop, and returns its virtual IP. */
  async #deploy(): Promise<string> {
    const lan = this.#lan
    this.#deps.note(`deploying ${SHOP}: Redis with a volume, and a web server with a directory`)
    const startedAt = performance.now()
    await lan.deployShop(lan.nodes[0], 1, this.#init.deployOptions)
    const { runner, address } = await lan.waitProtected(SHOP)
    const deployMs = Math.round(performance.now() - startedAt)
    this.#note(`${runner.name} runs it, protected after ${inSeconds(deployMs)}`, { deployMs })
    return address
  }

  async #survive(how: Death, turn: (typeof TURNS)[number], clients: Clients): Promise<void> {
    const lan = this.#lan
    const { victim, runner, holder } = await this.#chooseVictim(how, turn)
    const ledPrimary = (await lan.formation.leader()) === victim
    const part = { ranGuest: victim === runner, heldAddress: victim === holder }
    await setTimeout(this.#init.seconds * 1_000, undefined, { signal: this.#deps.signal })
    const shown = await victim.command('vm.show', { name: SHOP })
    await this.#gapOf(clients.writer)
    const survivor = lan.otherThan(victim)
    const recover = await injectFailure(how, { victim, shown, asker: survivor })
    this.#deps.note(`${victim.name}, which ${partOf(part)}: ${DEATHS[how]}`)
    const pageMs = await clients.browser.open(TAKEOVER_MS_MAX)
    // Before this, the victim may still count as alive, and responses may predate the failure.
    await this.#waitMissed(how, victim)
    const clientGapMs = await this.#gapOf(clients.writer)
    this.#note(
      `the connection goes on after ${inSeconds(clientGapMs)}, ` +
        `a new one works after ${inSeconds(pageMs)}`,
      { kills: [...this.#found.kills, { how, ...part, ledPrimary, clientGapMs, pageMs }] },
    )
    await recover()
    await lan.waitProtected(SHOP)
    const { traffic } = await survivor.command('vm.show', { name: SHOP })
    if (traffic?.secondCopies) throw new DrillFailedError('a second copy of the guest was heard')
  }

  /** Picks the victim, and migrates the guest so that the victim has this turn's roles. */
  async #chooseVictim(
    how: Death,
    turn: (typeof TURNS)[number],
  ): Promise<Parts & { victim: DrillNode }> {
    const lan = this.#lan
    const parts = await lan.waitProtected(SHOP)
    if (!DEATHS_OF_MACHINE.includes(how)) {
      return { ...parts, victim: how === 'backup' ? lan.otherThan(parts.runner) : parts.runner }
    }
    const victim = turn.holds ? parts.holder : lan.otherThan(parts.holder)
    if (turn.runs === (victim === parts.runner)) return { ...parts, victim }
    await victim.command('vm.migrate', { name: SHOP })
    return { ...(await lan.waitProtected(SHOP)), victim }
  }

  /** Waits until the survivor runs the guest and no longer relies on the victim. */
  async #waitMissed(how: Death, victim: DrillNode): Promise<void> {
    if (how === 'daemon') return
    const survivor = this.#lan.otherThan(victim)
    const isBackSoon = !DEATHS_OF_MACHINE.includes(how) && how !== 'backup'
    const check = async (): Promise<string | undefined> => {
      const { vm } = await survivor.command('vm.show', { name: SHOP })
      const isMissed = vm.node === survivor.id && (isBackSoon || vm.protectedBy.length === 0)
      return isMissed ? undefined : vm.message
    }
    await this.#lan.formation.wait(() => check().catch(String), 'the takeover', TAKEOVER_MS_MAX)
  }

  /** Deploys a new web service, from the machine that did not make the first deployment. */
  async #update({ writer, browser }: Clients): Promise<void> {
    const lan = this.#lan
    await this.#gapOf(writer)
    const { changes } = await lan.deployShop(lan.nodes[1], 2)
    if (changes.join() !== 'service web: replaced') {
      throw new DrillFailedError(`a new web service changed: ${changes.join(', ') || 'nothing'}`)
    }
    await browser.open(TAKEOVER_MS_MAX)
    const updateGapMs = await this.#gapOf(writer)
    this.#note(
      `a deploy replaced the web service; the database's client waited ${inSeconds(updateGapMs)}`,
      { updateGapMs },
    )
  }

  async #cutAllPower(browser: Browser): Promise<void> {
    const { nodes, formation } = this.#lan
    await Promise.all(nodes.map((node) => node.pullPlug()))
    this.#deps.note('both machines lose power, and start again')
    await Promise.all(nodes.map((node) => node.restorePower()))
    const rebootMs = await browser.open(PROTECTED_MS_MAX)
    this.#note(`without a command, the page is back after ${inSeconds(rebootMs)}`, { rebootMs })
    const check = async (): Promise<string | undefined> => {
      const { projects } = await nodes[0].command('project.list', { name: SHOP })
      return projects[0]?.state === 'running' ? undefined : `it is ${projects[0]?.state}`
    }
    await formation.wait(() => check().catch(String), 'the health of all services', BOOT_MS_MAX)
  }

  /** The longest wait since the last call. Rejects if the connection has ended. */
  async #gapOf(writer: WriterProcess): Promise<number> {
    const { gapMs, problem } = await writer.report(TAKEOVER_MS_MAX * this.#init.slack)
    if (problem !== undefined) throw new DrillFailedError(`the connection ended: ${problem}`)
    return gapMs
  }

  #note(line: string, found: Partial<ProjectReport>): void {
    this.#found = { ...this.#found, ...found }
    this.#deps.note(line)
  }
}
