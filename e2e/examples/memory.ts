/** Kills the members of `examples/memory` under clients that count, and checks every answer. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { freePorts } from '../../test-support/member-process.ts'
import { type Member, Members, type Project } from './members.ts'

/** The counters lie on different pages, and each has two clients. */
const COUNTERS = [0, 1_000, 999_999]
const RETRY_MS = 100
const ROLES = ['joining', 'standby', 'primary']

/** What the clients know of one counter. */
class Counter {
  readonly answers = new Set<number>()
  /** The highest value that an answer has shown. */
  highest = 0
  /** The increments that were sent and not definitely refused. */
  attempts = 0

  /** Asks one member, checks its answer, and returns whether it gave one. */
  async ask(url: string, method: 'GET' | 'POST'): Promise<boolean> {
    const [before, added] = [this.highest, method === 'POST' ? 1 : 0]
    this.attempts += added
    const text = await fetch(url, { method })
      .then((response) => response.text())
      .catch(causeOf)
    if (/not the primary|ECONNREFUSED/.test(text)) this.attempts -= added
    if (!/^\d+\n$/.test(text)) return false
    const value = Number(text)
    assert.ok(value >= before + added, `${method} ${url} gave ${value} after ${before}`)
    assert.ok(value <= this.attempts, `${url} has ${value} after ${this.attempts} increments`)
    assert.ok(added === 0 || !this.answers.has(value), `${url} has counted ${value} twice`)
    if (added > 0) this.answers.add(value)
    this.highest = Math.max(this.highest, value)
    return true
  }
}

function causeOf(error: Error): string {
  return String(error.cause)
}

function roleOf(member: Member): string | undefined {
  return member.linesSinceStart.findLast((line) => ROLES.includes(line))
}

/** Two of three kills hit the primary, and every second victim returns with an empty directory. */
export async function survivesKills(project: Project): Promise<void> {
  const ports = await freePorts(6)
  const [httpPorts, addresses] = [ports.slice(3), ports.slice(0, 3).map((at) => `127.0.0.1:${at}`)]
  const env = { SECRET: randomBytes(16).toString('hex') }
  await using members = new Members(
    project,
    addresses.map((own, at) => ({ args: [`${httpPorts[at]}`, own, ...addresses], env })),
  )
  const counters = COUNTERS.map(() => new Counter())
  const failures: unknown[] = []
  const stop = new AbortController()
  const clients = [...counters, ...counters].map(async (counter, client) => {
    const path = COUNTERS[client % COUNTERS.length]
    for (let [turn, at] = [0, 0]; !stop.signal.aborted; turn++) {
      const url = `http://127.0.0.1:${httpPorts[at % httpPorts.length]}/${path}`
      if (await counter.ask(url, turn % 4 === 3 ? 'GET' : 'POST')) continue
      at++
      await delay(RETRY_MS)
    }
  })
  const running = clients.map((client) => client.catch((error: unknown) => failures.push(error)))
  const progress = async (what: string): Promise<void> => {
    const before = counters.map(({ answers }) => answers.size)
    await members.until(what, () => {
      assert.ifError(failures[0])
      return counters.every(({ answers }, at) => answers.size > (before[at] ?? 0) + 2)
    })
  }
  const isWhole = (member: Member): boolean =>
    member.linesSinceStart.includes('ready') && /standby|primary/.test(roleOf(member) ?? '')
  try {
    for (const member of members.all) member.start()
    for (let kill = 0; kill < project.kills; kill++) {
      await members.until('three holders', () => members.all.every(isWhole))
      await progress('answers of three members')
      const role = kill % 3 === 2 ? 'standby' : 'primary'
      const victim = await members.until(role, () => members.all.find((m) => roleOf(m) === role))
      await victim.kill()
      if (kill % 2 === 1) victim.wipe()
      // Some victims are back before their lease has expired, and could win it again.
      if (kill % 4 < 2) victim.start()
      await progress(`answers after the kill of a ${role}`)
      if (kill % 4 >= 2) victim.start()
    }
    await members.until('three holders', () => members.all.every(isWhole))
    await progress('the last answers')
  } finally {
    stop.abort()
    await Promise.all([...members.all.map((member) => member.kill()), ...running])
  }
  assert.ifError(failures[0])
}
