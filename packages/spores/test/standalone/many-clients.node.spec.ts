/** A thousand clients in this process, and three members in processes of their own. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import type { StoreClient } from '../../src/index.ts'
import { createStoreKit } from './store-kit.ts'

const CLIENTS = 1_000
/** How many clients connect at once. They share one core, and a handshake may take only 5 s. */
const WAVE = 4
/** The calls wait 10 s, which a thousand clients on a busy machine may not get. */
const INTERRUPTIONS = /^ERR_(KV|LEASE)_UNAVAILABLE$|^ERR_KV_OUTCOME_UNKNOWN$/

interface Report {
  readonly token: string
  readonly isLeader: boolean
}

async function reportOf(member: ChildProcess): Promise<Report> {
  member.send('report')
  return ((await once(member, 'message')) as [Report])[0]
}

it('1,000 clients count, watch and take turns, while the leader is killed', async () => {
  const kit = await createStoreKit(3)
  const program = new URL('../programs/token-member.ts', import.meta.url)
  const execArgv = ['--conditions=@mycelium/source']
  const members = kit.members.map((_, at) =>
    fork(program, [JSON.stringify(kit.optionsOf(at))], { execArgv }),
  )
  const exits = members.map((member) => once(member, 'exit'))
  onTestFinished(async () => {
    for (const member of members) member.kill('SIGKILL')
    await Promise.all(exits)
  })
  const [{ token }] = (await Promise.all(members.map(reportOf))) as [Report]
  const clients: StoreClient[] = []
  while (clients.length < CLIENTS) {
    const connect = () => kit.connect(undefined, { token, signal: new AbortController().signal })
    clients.push(...(await Promise.all(Array.from({ length: WAVE }, connect))))
  }

  let unknown = 0
  const retried = async <T>(call: () => Promise<T>): Promise<T> => {
    for (;;) {
      try {
        return await call()
      } catch (error) {
        const { code = '' } = error as { readonly code?: string }
        if (!INTERRUPTIONS.test(code)) throw error
        if (code === 'ERR_KV_OUTCOME_UNKNOWN') unknown++
      }
    }
  }
  const count = () => Promise.all(clients.map((client) => retried(() => client.increment('n'))))
  const watches = Promise.all(
    clients.map(async (client) => {
      const seen: unknown[] = []
      for await (const { value } of client.watch('phase')) {
        if (seen.at(-1) !== value) seen.push(value)
        if (value === 'end') break
      }
      return seen.join()
    }),
  )
  const announce = (phase: string) => retried(async () => await clients[0]?.put('phase', phase))
  await announce('start')
  const before = await count()
  const reports = await Promise.all(members.map(reportOf))
  const during = count()
  members[
    Math.max(
      0,
      reports.findIndex(({ isLeader }) => isLeader),
    )
  ]?.kill('SIGKILL')
  const sums = [...before, ...(await during)]
  expect(new Set(sums).size).toBe(2 * CLIENTS)
  expect(Math.max(...sums)).toBeLessThanOrEqual(2 * CLIENTS + unknown)

  const epochs: bigint[] = []
  const work = ({ epoch }: { readonly epoch: bigint }): number => epochs.push(epoch)
  await Promise.all(clients.map((one) => retried(() => one.lock('turn', work, { ttlMs: 60_000 }))))
  expect(new Set(epochs).size).toBe(CLIENTS)
  expect(epochs).toEqual(epochs.toSorted((a, b) => Number(a - b)))
  await announce('end')
  expect(new Set(await watches)).toEqual(new Set(['start,end']))
}, 900_000)
