/**
 * PostgreSQL runs with `--survive disk` on two machines with a witness, and a client on each uses
 * it through that machine's gateway. The guest's machine loses power or is cut off, again and
 * again. `PLUGS=10` in the environment sets how often.
 */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { chmodSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { DrillLan, type DrillNode, injectFailure } from '@mycelium/drills/testing'
import { preparePostgresGuest } from '@mycelium/images'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test, vi } from 'vitest'
import { readReboots } from '../../components/drills/src/report/read-reboots.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { Place } from '../../packages/node/test/commands-kit.ts'
import { NOT_CONTAINED } from '../support/contained-kit.ts'
import type { Answer } from './programs/sql-client.ts'

const PLUGS = Number(process.env['PLUGS'] ?? shortOrLong(2, 100))
const VM = 'database'
const SLACK = 5
const PATIENCE = { timeout: 300_000, interval: 100 }
const CLIENT = fileURLToPath(new URL('programs/sql-client.ts', import.meta.url))

/** What all clients have seen of one boot of the guest. */
interface Guest {
  firstAt: number
  lastAt: number
  /** The rows that it has acknowledged, by the machine of their client. */
  readonly written: Map<DrillNode, string[]>
  /** The rows that it has listed first. */
  rows?: ReadonlySet<string>
}

class Clients {
  readonly #address: string
  readonly #guests = new Map<string, Guest>()
  #count = 0

  constructor(address: string) {
    this.#address = address
  }

  /** The boots, in the order of their first answers. */
  get guests(): readonly Guest[] {
    return [...this.#guests.values()].toSorted((one, other) => one.firstAt - other.firstAt)
  }

  /** Starts a client, which ends with the power of its machine. */
  start(node: DrillNode): void {
    const line = [...node.prefix, process.execPath, CLIENT, this.#address, `${++this.#count}`]
    const [program = '', ...args] = line
    const { stdout } = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    createInterface(stdout).on('line', (text) => {
      // The end of a machine may cut the last line short.
      if (text.endsWith('}')) this.#take(node, JSON.parse(text) as Answer)
    })
  }

  /** Waits until the boot with this number has acknowledged more rows to each of these machines. */
  async untilWritten(boot: number, nodes: readonly DrillNode[], more = 1): Promise<void> {
    const countOf = (node: DrillNode): number => this.guests[boot]?.written.get(node)?.length ?? 0
    const wanted = nodes.map((node) => [node, countOf(node) + more] as const)
    await vi.waitUntil(() => wanted.every(([node, count]) => countOf(node) >= count), PATIENCE)
  }

  #take(node: DrillNode, { guest: name, at, written, rows }: Answer): void {
    const guest = this.#guests.getOrInsert(name, { firstAt: at, lastAt: at, written: new Map() })
    guest.firstAt = Math.min(guest.firstAt, at)
    guest.lastAt = Math.max(guest.lastAt, at)
    if (written) guest.written.getOrInsert(node, []).push(written)
    if (rows) guest.rows ??= new Set(rows)
  }
}

/** Returns the machine that runs the guest, once either machine may fail. */
async function untilProtected({ nodes }: DrillLan): Promise<DrillNode> {
  return await vi.waitFor(
    async () => {
      for (const node of nodes) {
        expect((await node.look())?.primary.pair?.mayDie).toHaveLength(2)
        const { vm } = await node.command('vm.show', { name: VM })
        expect(vm.isProtected, vm.message).toBe(true)
      }
      const { vm } = await nodes[0].command('vm.show', { name: VM })
      return nodes.find(({ id }) => id === vm.node) ?? expect.fail('no machine runs it')
    },
    { ...PATIENCE, interval: 500 },
  )
}

function expectOneHistory(guests: readonly Guest[], where: string): void {
  const [former, newest] = [guests.slice(0, -1), guests.at(-1)]
  const written = former.flatMap((guest) => [...guest.written.values()].flat())
  const lost = written.filter((row) => newest?.rows?.has(row) !== true)
  expect(lost, `acknowledged rows that are lost, ${where}`).toEqual([])
  const late = former.filter(({ lastAt }, boot) => lastAt >= (guests[boot + 1]?.firstAt ?? 0))
  expect(late, `guests that have answered after their successor, ${where}`).toEqual([])
}

/** Returns the phases of this many reboots from the history. */
async function phasesOf(node: DrillNode, count: number): Promise<string> {
  return await vi.waitFor(async () => {
    const { events } = await node.command('events.list', { type: 'vm.recovered', limit: PLUGS })
    expect(events).toHaveLength(count)
    const phases = Object.keys(events.at(-1)?.stepsMs ?? {})
    expect(phases).toEqual(expect.arrayContaining(['volume', 'QEMU', 'kernel', 'first answer']))
    return events.at(-1)?.message ?? ''
  }, PATIENCE)
}

test.skipIf(NOT_CONTAINED)(
  `${PLUGS} failed machines under PostgreSQL with --survive disk lose no row${NOT_CONTAINED}`,
  { timeout: 600_000 + PLUGS * 300_000 },
  async ({ signal }) => {
    await using place = new Place()
    chmodSync(place.folder, 0o711) // QEMU runs as another user.
    await preparePostgresGuest({ signal }) // The machines have no route to a package mirror.
    process.argv[1] = BUNDLE // The nodes are started from it.
    const args = [1, 2].map((host) => ['--gateway', `10.77.0.${host}/24`])
    const deps = { folder: place.folder, signal, args, note: () => {} }
    await using lan = await DrillLan.form(deps, SLACK)
    const wanted = { name: VM, image: 'postgres', backups: 1, survive: 'disk' } as const
    await vi.waitFor(async () => {
      expect((await lan.nodes[0].command('vm.plan', wanted)).hosts).toHaveLength(2)
    }, PATIENCE)
    const { vm } = await lan.nodes[0].command('vm.create', wanted)
    const clients = new Clients(vm.address ?? '')
    for (const node of lan.nodes) clients.start(node)
    await clients.untilWritten(0, lan.nodes)
    let earlyCount = 0
    for (let plug = 1; plug <= PLUGS; plug++) {
      const victim = await untilProtected(lan)
      const survivor = lan.otherThan(victim)
      const shown = await victim.command('vm.show', { name: VM })
      // The failure hits at any point of a commit, and of the renewal of the lease.
      await clients.untilWritten(plug - 1, lan.nodes, randomInt(1, 20))
      // Each machine meets both kinds of failure.
      const how = plug % 4 < 2 ? 'plug' : 'cut'
      const failedAt = Number(process.hrtime.bigint()) / 1e6
      const recover = await injectFailure(how, { victim, shown, asker: survivor })
      await clients.untilWritten(plug, [survivor])
      await recover()
      if (how === 'plug') clients.start(victim)
      await clients.untilWritten(plug, lan.nodes)
      const { guests } = clients
      expect(guests, `the boots after plug ${plug}`).toHaveLength(plug + 1)
      expectOneHistory(guests, `after plug ${plug} (${how})`)
      const log = readFileSync(place.path(`${survivor.name}/endophytes/${VM}.log`), 'utf8')
      const isEarly = /.*early boot (\w+)/s.exec(log)?.[1] === 'started'
      if (isEarly) earlyCount++
      const [former, next] = [guests.at(-2)?.lastAt, guests.at(-1)?.firstAt].map((at = NaN) =>
        Math.round(at - failedAt),
      )
      const answers = `Last answer after ${former} ms, next after ${next} ms.`
      const phases = await phasesOf(survivor, plug)
      process.stdout.write(
        `${plug}: ${how}${isEarly ? ', booted early' : ''}. ${answers} ${phases}\n`,
      )
    }
    await untilProtected(lan)
    expectOneHistory(clients.guests, 'at the end')
    const reported = await readReboots({ dataDir: place.path(lan.nodes[0].name) }, signal)
    expect(reported.at(-1), 'what doctor --report reads').toHaveProperty('first answer')
    expect(earlyCount, 'the guests that have booted before their lease').toBeGreaterThan(0)
  },
)
