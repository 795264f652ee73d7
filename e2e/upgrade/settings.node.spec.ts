/** The network's settings on daemons in this process, which cannot restart themselves. */
import { EXIT_CONFLICT, EXIT_USAGE } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { configOf } from '../../packages/node/src/config/read-config.ts'
import {
  must,
  mycelium,
  type Outcome,
  Place,
  untilNamed,
} from '../../packages/node/test/commands-kit.ts'

const TEST_MS_MAX = 120_000

let place: Place
let light: Daemon

const at = (name: string): string[] => ['--data-dir', place.path(name)]
const on = (name: string, line: string): Promise<Outcome> =>
  mycelium(...line.split(' '), ...at(name))
const said = (name: string, line: string): Promise<string> => must(...line.split(' '), ...at(name))

beforeAll(async () => {
  place = new Place()
  await said('full', 'init --name garden')
  const full = await place.start('full', { vms: false, nodeName: 'full' })
  await said('full', 'status --wait')
  const token = place.put('token', await said('full', 'token create --type light'))
  await said('light', `join --token-file ${token}`)
  light = await place.start('light', { vms: false, nodeName: 'light' })
  await untilNamed(full, light)
}, TEST_MS_MAX)

afterAll(() => place[Symbol.asyncDispose]())

describe('mycelium config', { timeout: TEST_MS_MAX }, () => {
  it.each([
    ['set nope 1', 'there is no setting nope'],
    ['set voters 4', 'voters: must be 1, 3, 5 or 7'],
    ['set listen nowhere', 'nowhere is not a multiaddr'],
    ['set webSocketAnnounce wss://example.org --on light', 'requires webSocketPort'],
    ['set gateway 10.77.0.1/24', 'gateway differs on each machine. To do: add --on'],
    ['set zone a --on nobody', 'nobody'],
    ['set components x', 'components stays local, because one authority could run any code'],
    ['set services web=127.0.0.1:80', 'services stays local, because it opens'],
    ['set probePrograms /bin/true', 'probePrograms stays local, because one authority'],
    ['set key_passphrase_file x', 'keyPassphraseFile stays local, because it is the path'],
    ['set autoApprove exclude-proven', 'autoApprove stays local, because one authority'],
    ['set allowedDirectories /', 'allowedDirectories stays local, because one authority'],
    ['set auditMebibytes 1', 'auditMebibytes stays local, because one authority'],
    ['set taskThreads 1', 'taskThreads stays local, because one authority'],
    [`set zone ${'a'.repeat(8_193)}`, '8192'],
    ['rollback 1', 'there is no revision 1'],
  ])('refuses %#, and writes nothing', async (line, why) => {
    const { exitCode, stderr } = await on('full', `config ${line}`)
    expect(stderr).toContain(why)
    expect(exitCode).toBe(EXIT_USAGE)
    expect(await said('full', 'config history')).toBe('the network has no settings\n')
  })

  it('lets only full nodes write', async () => {
    expect((await on('light', 'config set zone a')).stderr).toContain('run this on a full node')
  })

  it("changes the log level without a restart, and prefers a node's own value", async () => {
    await said('full', 'config set logLevel debug --on light --no-wait')
    expect(await said('full', 'config set log-level WARN')).toContain('revision 2 is on 2 of 2')
    expect(await said('full', 'log')).toContain('warn')
    expect(await said('light', 'log')).toContain('debug')
    expect(await said('light', 'config show')).toMatch(/logLevel +"debug" +network \(revision 2\)/)
    expect(await said('full', 'config set logLevel warn')).toContain('nothing changes')
    expect(await said('light', 'config rollout')).toContain('light has the settings')
  })

  it('does not take the majority away unless that is accepted', async () => {
    const blocked = await on('full', 'config set zone a --on full')
    expect(blocked.exitCode).toBe(EXIT_CONFLICT)
    expect(blocked.stderr).toMatch(/revision 3 is blocked: .*full.* --accept majority/)
    await vi.waitFor(async () => {
      expect(await said('light', 'status')).toContain('update idle; configuration on full;')
    }, TEST_MS_MAX / 4)
    expect((await on('full', 'config unset zone')).stderr).toContain('unset it with --on full')
    const { stderr } = await on('full', 'config set zone a --on full --accept majority')
    expect(stderr).toContain('failed on full: its daemon cannot restart itself')
    expect(await said('full', 'status')).toMatch(/warning +revision 3 is stopped/)
  })

  it('writes a rollback as a new revision, and keeps the last 100', async () => {
    await said('full', 'config rollback 1')
    expect(await said('full', 'log')).toContain('info')
    const history = await said('light', 'config history')
    expect(history).toMatch(/^1 +20\S+Z +full +set logLevel "debug" --on light$/m)
    expect(history).toMatch(/^4 +20\S+Z +full +rollback 1/m)
    for (let revision = 5; revision <= 101; revision++)
      await said('full', `config rollback ${revision % 2 === 0 ? 2 : 0} --no-wait`)
    const numbers = (await said('full', 'config history')).match(/^\d+/gm)
    expect([numbers?.length, numbers?.[0]]).toEqual([100, '2'])
    expect((await on('full', 'config rollback 1')).stderr).toContain('the last 100 are kept')
    await vi.waitFor(async () => {
      expect(await said('full', 'status')).toContain('revision 101 is on 2 of 2 nodes')
    }, TEST_MS_MAX)
  })

  it('gives a value to the nodes that have a label, for as long as they have it', async () => {
    const expectLevel = (name: string, level: string): Promise<void> =>
      vi.waitFor(async () => expect(await said(name, 'log')).toContain(level), TEST_MS_MAX)
    await said('full', 'node set light --label ssd')
    expect((await on('full', 'config set gateway 10.77.0.1/24 --on ssd')).stderr).toMatch(/differs/)
    await said('full', 'config set logLevel trace --on SSD')
    await expectLevel('light', 'trace')
    await expectLevel('full', 'info')
    await said('full', 'node set light --remove-label ssd')
    await expectLevel('light', 'info')
    expect(await said('full', 'config unset logLevel --on ssd --no-wait')).toContain('is written')
  })

  it('lists the settings of a node that has restarted to try a release', async () => {
    await said('full', 'config set logLevel warn')
    await light[Symbol.asyncDispose]()
    // The local value adds a note, which tells the new report from the one before the restart.
    const local = { vms: false, nodeName: 'light', logLevel: 'error' } as const
    await place.start('light', local, { isTrial: true })
    await vi.waitFor(async () => {
      const lines = /^light has the settings\nlight: .*logLevel.*\n.* is on 2 of 2 nodes$/m
      expect(await said('full', 'config rollout')).toMatch(lines)
    }, TEST_MS_MAX / 4)
  })
})

describe("a node's copy of the settings", () => {
  const load = (copy: string | object) => {
    const text =
      typeof copy === 'string' ? copy : JSON.stringify({ good: { revision: 7, values: copy } })
    place.put('copy/network-settings.json', text)
    return configOf(pathsOf({ dataDir: place.path('copy') }))
  }

  it.each(['', '{"good":', '[]', '{"good":{"revision":1,"values":3}}'])(
    'is ignored if it is %j',
    async (text) => expect((await load(text)).ignored).toEqual([expect.stringMatching(/damaged/)]),
  )

  it('loses only the keys that are unknown, invalid or local', async () => {
    const { config, ignored } = await load({ later: 1, voters: 9, taskThreads: 4, zone: 'a' })
    expect(config).toMatchObject({ voters: 5, taskThreads: 0, zone: 'a' })
    expect(ignored.map((line) => line.split(' ')[0])).toEqual(['later', 'voters', 'taskThreads'])
  })

  it('is ignored if its values conflict', async () => {
    const { config, ignored } = await load({ webSocketAnnounce: ['wss://example.org'] })
    expect(config['webSocketAnnounce']).toEqual([])
    expect(ignored).toEqual([expect.stringContaining('requires webSocketPort')])
  })

  it("overrides the node's own defaults", async () => {
    place.put('copy/defaults.json', '{"mdns":true}')
    expect((await load({ mdns: false })).config.mdns).toBe(false)
  })
})
