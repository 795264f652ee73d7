/** Kills instances and members of `examples/limiter`, while one address exceeds its limit. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { freePorts } from '../../test-support/member-process.ts'
import { type Member, Members, type Project } from './members.ts'

/** The most lines of both programs together. */
const LINES_MAX = 25
/** The requests that the example allows each address. */
const LIMIT = 100
/** The requests of one instance that are sent at once. */
const BURST = 10

/** Checks that no address gets more than its limit, and loses only requests without an answer. */
export async function survivesKills(project: Project): Promise<void> {
  const texts = ['main.ts', 'member.ts'].map((file) => readFileSync(join(project.directory, file)))
  assert.ok(texts.join('').trimEnd().split('\n').length <= LINES_MAX, 'the example is too long')
  const free = await freePorts(6)
  const ports = free.slice(3)
  const addresses = free.slice(0, 3).map((port) => `127.0.0.1:${port}`)
  const env = { CLUSTER_SECRET: randomBytes(16).toString('hex') }
  const argsOf = (own: string): string[] => [own, ...addresses.filter((one) => one !== own)]
  await using store = new Members(
    project,
    addresses.map((own) => ({ program: 'member.ts', args: argsOf(own), env })),
  )
  for (const member of store.all) member.start()
  const token = await untilPrinted(store, 'STORE_TOKEN=')
  await using instances = new Members(
    project,
    ports.map((port) => ({ args: [`${port}`, ...addresses], env: { STORE_TOKEN: token } })),
  )
  for (const instance of instances.all) instance.start()

  for (let kill = 0; kill < project.kills; kill++) {
    await untilPrinted(instances, 'listening on')
    const statuses: (number | undefined)[] = []
    const burst = (to: readonly number[]): Promise<void>[] =>
      to.flatMap((port) =>
        Array.from({ length: BURST }, async () => {
          statuses.push(await statusOf(port, `127.0.0.${2 + kill}`))
        }),
      )
    const [instance, member] = [instances.all[kill % 3], store.all[kill % 3]] as [Member, Member]
    const first = burst(ports)
    await Promise.race(first)
    await Promise.all([instance.kill(), member.kill(), ...first])
    if (kill % 2 === 1) member.wipe()
    // The new instance has to connect while a member is down.
    instance.start()
    await untilPrinted(instances, 'listening on')
    await instances.until('a refusal', async () => {
      await Promise.all(burst(ports))
      const allowed = statuses.filter((status) => status === 200).length
      assert.ok(allowed <= LIMIT, `${allowed} requests were allowed`)
      return statuses.includes(429)
    })
    const counted = statuses.filter((status) => status !== 429).length
    assert.ok(counted >= LIMIT, `it refused after ${counted} requests`)
    member.start()
    await untilPrinted(store, 'STORE_TOKEN=')
  }
}

/** Waits until all have printed a line that begins with `start`, and returns the rest of one. */
async function untilPrinted(members: Members, start: string): Promise<string> {
  return await members.until(`all to print ${start}`, () => {
    const lines = members.all.map((one) => one.linesSinceStart.find((l) => l.startsWith(start)))
    return lines.includes(undefined) ? undefined : lines[0]?.slice(start.length)
  })
}

/** Resolves to undefined if the connection fails. */
function statusOf(port: number, localAddress: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const request = get({ host: '127.0.0.1', port, localAddress, agent: false }, (response) => {
      resolve(response.resume().statusCode)
    })
    request.on('error', () => resolve(undefined))
  })
}
