/** Tests the service in real hosts. `examples/ledger` and its test add processes and kills. */
import { execFileSync } from 'node:child_process'
import { chmod, mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { beforeEach, expect, test } from 'vitest'
import { COMMAND_BYTES_MAX, JSON_DEPTH_MAX, STATE_BYTES_MAX } from '../../src/constants.ts'
import { consensus, type ConsensusServiceInit } from '../../src/index.ts'
import { code } from '../group-kit.ts'
import { createSites, PATIENCE, startHost, type Site } from './host-kit.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'service-'))
  return () => rm(folder, { recursive: true })
})

/** Starts a member of a group that keeps a list. */
function startMember(
  site: Site,
  sites: readonly Site[],
  init: Partial<ConsensusServiceInit<unknown[], unknown, number>> = {},
) {
  const service = consensus<unknown[], unknown, number>({
    directory: join(folder, site.id),
    members: sites.map(({ address }) => address),
    initial: [],
    apply: (list, item) => list.push(item),
    ...init,
  })
  return startHost(site, service)
}

test('four hosts agree, and one returns with its directory and then without', async () => {
  const sites = await createSites(4)
  const hosts = await Promise.all(sites.map((site) => startMember(site, sites)))
  const services = hosts.map(({ services }) => services.service)
  const receipts = await Promise.all(services.map((service, at) => service.submit(at)))
  expect(receipts.map(({ result }) => result).sort()).toEqual([1, 2, 3, 4])
  for (const isLost of [false, true]) {
    await hosts[0]!.stop()
    if (isLost) await rm(join(folder, sites[0]!.id), { recursive: true })
    await services[1]!.submit({ isLost })
    await hosts[0]!.start()
    await services[0]!.ready()
    expect(services[0]!.state).toEqual(services[1]!.state)
    expect(services[0]!.lineage().changes).toHaveLength(Number(isLost))
  }
  await hosts[1]!.stop()
  expect(await services[0]!.submit('with the new vote')).toMatchObject({ result: 7 })
  expect(Object.keys(services[0]!.status.unreachable)).toEqual([sites[1]!.id])
})

test('a group that has lost two directories at once goes on from the surviving log', async () => {
  const sites = await createSites(4)
  const startAll = async (refoundedAt: bigint[]) => {
    const init = { incremental: true, refoundedAt }
    const hosts = await Promise.all(sites.map((site) => startMember(site, sites, init)))
    const stop = () => Promise.all(hosts.map(async (host) => host.stop()))
    return { stop, services: hosts.map(({ services }) => services.service) }
  }
  const lose = (at: number) => rm(join(folder, sites[at]!.id), { recursive: true })
  const first = await startAll([])
  await first.services[3]!.submit('a')
  const { height } = await first.services[3]!.submit('b')
  await first.stop()
  await Promise.all([0, 1].map(lose))
  await expect(
    startMember(sites[3]!, sites, { incremental: true, refoundedAt: [1] }),
  ).rejects.toThrow('refoundedAt ends the log at height 1, but this member has it up to 2')
  const second = await startAll([height])
  expect(await second.services[0]!.submit('c')).toMatchObject({ result: 3, height: 1n })
  await second.stop()
  await lose(3)
  const { services } = await startAll([height])
  expect(services[0]!.state).toEqual(['a', 'b', 'c'])
  await services[3]!.ready()
  expect(services[3]!.state).toEqual(['a', 'b', 'c'])
})

test('the state is frozen, private on disk, and restored when the host starts', async () => {
  const [site] = (await createSites(1)) as [Site]
  const first = await startMember(site, [site])
  const changes: unknown[] = []
  first.services.service.addEventListener('change', ({ detail }) => changes.push(detail))
  await first.services.service.submit({ deep: ['\ud800 é'] })
  expect(changes).toMatchObject([{ height: 1n, proposer: site.id, commands: [{}] }])
  await expect(startMember(site, [site])).rejects.toThrow(/in use/)
  await first.stop()
  const { state, status } = (await startMember(site, [site])).services.service
  expect([state, status]).toEqual([
    [{ deep: ['\ud800 é'] }],
    { phase: 'voting', height: 1n, unreachable: {} },
  ])
  expect(Object.isFrozen((state[0] as { deep: unknown }).deep)).toBe(true)
  for (const name of await readdir(join(folder, site.id))) {
    expect((await stat(join(folder, site.id, name))).mode & 0o77).toBe(0)
  }
})

test('a directory that others can access is made private, unless it has other files', async () => {
  const [site] = (await createSites(1)) as [Site]
  const [directory, notes] = [join(folder, site.id), join(folder, site.id, 'notes')]
  await mkdir(directory)
  await chmod(directory, 0o755)
  await writeFile(notes, '')
  await expect(startMember(site, [site])).rejects.toMatchObject({ code: 'ERR_DISK_UNSAFE_PATH' })
  await rm(notes)
  const first = await startMember(site, [site])
  await first.services.service.submit('kept')
  await first.stop()
  execFileSync('chmod', ['-R', 'g+rwX', directory])
  expect((await startMember(site, [site])).services.service.state).toEqual(['kept'])
  expect((await stat(join(directory, 'journal'))).mode & 0o777).toBe(0o600)
})

test('a host that does not fit the members or the directory does not start', async () => {
  const [site, other] = (await createSites(2)) as [Site, Site]
  await expect(startMember(site, [other])).rejects.toThrow(
    `members must include this host, ${site.id}`,
  )
  const privateKey = await generateKeyPair('secp256k1')
  await expect(startMember({ ...site, privateKey }, [site])).rejects.toThrow(
    /Ed25519 key, got secp256k1/,
  )
  const host = await startMember(site, [site])
  await host.services.service.ready()
  await host.stop()
  for (const init of [
    { initial: [1] },
    { name: 'other' },
    { members: [site.id, other.id] },
    { incremental: true },
  ]) {
    await expect(startMember(site, [site], init)).rejects.toMatchObject(code('FOLDER'))
  }
  await writeFile(join(folder, site.id, 'genesis'), 'damaged')
  await expect(startMember(site, [site])).rejects.toThrow(/genesis is damaged/)
})

test('a failed service frees its directory, keeps its cause, and can start again', async () => {
  const [site] = (await createSites(1)) as [Site]
  // The third run of a command applies its decision.
  let runs = 0
  const apply = (list: unknown[]): number => list.push(++runs === 3)
  const { service } = (await startMember(site, [site], { apply })).services
  const errors: Error[] = []
  service.addEventListener('error', ({ detail }) => errors.push(detail))
  await expect(service.submit(0)).rejects.toMatchObject({ cause: code('DIVERGED') })
  await expect.poll(() => readdir(join(folder, site.id)), PATIENCE).not.toContain('lock')
  expect([service.status.phase, errors]).toMatchObject(['failed', [code('DIVERGED')]])
  await service.start()
  expect([service.status.phase, service.state]).toEqual(['voting', [false]])
})

test('members with different initial states found nothing, and say why', async () => {
  const sites = await createSites(2)
  const [host] = await Promise.all(
    sites.map((site, at) => startMember(site, sites, { initial: [at] })),
  )
  await expect
    .poll(() => host!.services.service.status, PATIENCE)
    .toMatchObject({
      phase: 'founding',
      unreachable: { [sites[1]!.id]: expect.stringMatching(/another initial state/) as string },
    })
})

test('commands and states are accepted at their limits and refused beyond them', async () => {
  const [site] = (await createSites(1)) as [Site]
  const apply = (list: unknown[], item: unknown): number =>
    typeof item === 'number' ? list.push('x'.repeat(item)) : 0
  const { service } = (await startMember(site, [site], { apply })).services
  const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)])
  for (const command of [nested(JSON_DEPTH_MAX), 'x'.repeat(COMMAND_BYTES_MAX - 2)])
    await service.submit(command)
  await expect(service.submit(nested(JSON_DEPTH_MAX + 1))).rejects.toThrow(/nested more than 64/)
  await expect(service.submit('x'.repeat(COMMAND_BYTES_MAX - 1))).rejects.toThrow(/got 60001/)
  await expect(service.submit({ at: [new Date()] })).rejects.toThrow(
    'command.at[0] must be a JSON value, got an instance of Date',
  )
  await expect(service.submit(STATE_BYTES_MAX - 3)).rejects.toMatchObject(code('REJECTED'))
  expect(await service.submit(STATE_BYTES_MAX - 4)).toMatchObject({ result: 1 })
})
