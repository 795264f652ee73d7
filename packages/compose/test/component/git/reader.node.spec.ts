/** Tests fetching and reading, with real git and Compose in their sandbox. */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { prepareComposeProgram } from '@mycelium/images'
import { GitServer } from '@mycelium/test-support/git-server'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { localCall } from '../../../src/component/call.ts'
import type { Context } from '../../../src/component/context.ts'
import { checkOut, type Fetch } from '../../../src/component/git/reader.ts'
import { type FetchLimits, gitSandboxFor } from '../../../src/component/sandbox/git-sandbox.ts'
import type { Repository } from '../../../src/component/schemas/git.ts'
import { SharedSlots } from '../../../src/component/shared-slots.ts'
import { SHARE_LIMITS } from '../../../src/core/fair-share.ts'
import { folderWith } from '../../read/folder-kit.ts'
import { name, useSharedState } from '../projects-kit.ts'
import { CANNOT_FETCH, GitKit, NEEDS, shopWith } from './git-kit.ts'

vi.setConfig({ testTimeout: 600_000 })
useSharedState()
beforeAll(useBundleAsProgram)

const LIMITS: FetchLimits = { mebibytes: 4, fileCount: 200, timeoutMs: 100_000 }
const checkouts = new SharedSlots(SHARE_LIMITS.checkouts, 'has as many checkouts')

async function fetch(kit: GitKit, wanted: Partial<Repository & Fetch> = {}, limits = LIMITS) {
  const context = { ...kit.deps, checkouts } as unknown as Context
  using call = localCall(kit.options.signal, kit.clock)
  const repository = { ...kit.https, ...wanted }
  const request = { name, namespace: 'default', shares: { known: [], paths: {} }, repository }
  return await checkOut(context, { ...request, credential: undefined, ...wanted }, call, limits)
}

/** Returns the commit, the refusal or the error, and ends the checkout. */
async function outcomeOf(...given: Parameters<typeof fetch>): Promise<string> {
  await using checkout = await fetch(...given).catch((error: unknown) => {
    return { commit: String(error), refusal: undefined, [Symbol.asyncDispose]: async () => {} }
  })
  return checkout.refusal ?? checkout.commit
}

describe.skipIf(CANNOT_FETCH)(`a repository ${NEEDS}`, () => {
  it('is read at its path, as files of root, without the variables of the node', async () => {
    const kit = await GitKit.start()
    vi.stubEnv('OF_DAEMON', 'hidden')
    onTestFinished(() => void vi.unstubAllEnvs())
    const large = randomBytes(300_000)
    const lines = ['volumes: [./site:/site]', 'command: [$OF_DAEMON, $GIVEN]', 'env_file: linked']
    const commit = kit.server.commit({
      'app/compose.yaml': shopWith('nginx', ...lines)['compose.yaml']!,
      'app/site/large': large,
      'app/site/run': '#!/bin/sh',
      'app/site/same': '-> large',
      'app/linked': '-> web.env',
      'app/web.env': 'A=1',
      unused: '-> /usr',
    })
    await using checkout = await fetch(kit, { path: 'app', env: 'GIVEN=given' })
    const { source, open } = checkout.project ?? expect.fail(checkout.refusal)
    expect(checkout.commit).toBe(commit)
    expect(source.model.services['web']).toMatchObject({
      command: ['', 'given'],
      environment: { A: '1' },
      volumes: [{ source: '/srv/project/site' }],
    })
    expect(source.files).toMatchObject([
      { path: 'site', kind: 'folder', mode: 0o755, uid: 0, gid: 0 },
      { path: 'site/large', mode: 0o644, uid: 0 },
      { path: 'site/run', mode: 0o755 },
      { path: 'site/same', target: 'large' },
    ])
    expect((await buffer(open(source.files[1] as never))).equals(large)).toBe(true)
  })

  it('has branches, tags and commits', async () => {
    const kit = await GitKit.start()
    const first = kit.server.commit(shopWith('nginx:1'))
    kit.server.git('tag', '--annotate', '--message=One', 'v1')
    const second = kit.server.commit(shopWith('nginx:2'))
    expect(await outcomeOf(kit, { ref: 'v1' })).toBe(first)
    expect(await outcomeOf(kit, { ref: first })).toBe(first)
    expect(await outcomeOf(kit, { ref: 'main', commit: first })).toBe(first)
    expect(await outcomeOf(kit, { ref: 'main', isOnlyResolved: true })).toBe(second)
    expect(await outcomeOf(kit, { ref: 'absent' })).toContain('no branch or tag absent')
  })

  it('refers to nothing outside, and learns nothing of the machine', async () => {
    const kit = await GitKit.start()
    const folder = folderWith({ 'there/compose.yaml': shopWith('hidden')['compose.yaml']! })
    const refusalsFor = async (outside: string): Promise<string[]> => {
      const mounts = ['volumes:', `- ${outside}:/a`, '- ../beside:/b', '- ./link:/c']
      const project = (path: string, ...lines: string[]) => ({
        [`${path}/compose.yaml`]: shopWith('nginx', ...lines)['compose.yaml']!,
        [`${path}/link`]: `-> ${outside}`,
      })
      kit.server.commit({
        ...project('mounts', ...mounts),
        ...project('inner', 'volumes: [./site:/site]'),
        'inner/site/file': `-> ../../../..${outside}`,
        'beside/file': '',
        ...project('texts', `env_file: [${outside}/compose.yaml, link/compose.yaml]`),
        'main/compose.yaml': `-> ${outside}/compose.yaml`,
        linked: `-> ${outside}`,
      })
      const refusals: string[] = []
      for (const path of ['mounts', 'inner', 'texts', 'main', 'linked', `../..${outside}`])
        refusals.push((await outcomeOf(kit, { path })).replaceAll(outside, 'OUTSIDE'))
      return refusals
    }
    const refusals = await refusalsFor(`${folder}/there`)
    expect(refusals).toEqual([
      expect.stringMatching(/:5: this path is outside.*:6: this path.*:7: mounts.link is out/s),
      expect.stringMatching(/the link site.file leads out of the repository/),
      expect.stringMatching(/OUTSIDE.compose.yaml is outside.*link.compose.yaml is outside/s),
      expect.stringMatching(/compose.yaml is outside/),
      expect.stringMatching(/^linked: is not in the repository/),
      expect.stringMatching(/OUTSIDE: is not in the repository/),
    ])
    expect(await refusalsFor(`${folder}/absent`)).toEqual(refusals)
  })

  it('runs no hook or filter of the repository or the node, and fetches no submodule', async () => {
    const kit = await GitKit.start()
    const { server } = kit
    const mark = join('/tmp', `hook-${randomBytes(8).toString('hex')}`)
    const hook = `#!/bin/sh\ntouch ${mark}`
    const config = `[core]\nhooksPath = hooks\n[filter "lfs"]\nsmudge = touch ${mark}\n`
    vi.stubEnv('GIT_CONFIG_PARAMETERS', `'filter.lfs.smudge=touch ${mark}'`)
    onTestFinished(() => void vi.unstubAllEnvs())
    const first = server.commit({
      ...shopWith('nginx', 'volumes: [./part:/part]'),
      ...{ 'hooks/post-checkout': hook, 'hooks/post-index-change': hook, '.gitconfig': config },
      '.gitattributes': '* filter=lfs',
      '.gitmodules': `[submodule "part"]\npath = part\nurl = ../part`,
    })
    server.git('update-index', '--add', '--cacheinfo', `160000,${first},part`)
    server.git('commit', '--quiet', '--message=Add a part')
    await using checkout = await fetch(kit)
    expect(checkout.project?.source.files).toMatchObject([{ path: 'part', kind: 'folder' }])
    expect(checkout.project?.findings.map(({ message }) => message).join()).toMatch(
      /submodules are not fetched.*Git LFS are not fetched/,
    )
    expect(server.requests.filter((path) => !path.startsWith('/shop/'))).toEqual([])
    expect(existsSync(mark)).toBe(false)
  })

  it('needs its token, and a trusted certificate', async () => {
    const kit = await GitKit.start()
    const commit = kit.server.commit(shopWith('nginx'))
    kit.server.token = 'hunter2'
    expect(await outcomeOf(kit)).toMatch(/wants another token.*--git-token-file/)
    expect(await outcomeOf(kit, { credential: 'hunter2' })).toBe(commit)
    expect(await outcomeOf(kit, { authorities: undefined })).toContain('NODE_EXTRA_CA_CERTS')
  })

  it("gives a registry's CA only to that registry", async () => {
    const kit = await GitKit.start()
    kit.server.commit(shopWith('own.test:5000/web'))
    const registryAuthorities: [string, string][] = [
      ['own.test:5000', 'its CA'],
      ['other.test', 'another CA'],
    ]
    await using checkout = await fetch(kit, { registryAuthorities })
    expect(checkout.project?.source.registries).toMatchObject([
      { registry: 'own.test:5000', certificates: { 'ca.crt': 'its CA' } },
    ])
  })

  it('needs its deploy key, and the known host key', async () => {
    const kit = await GitKit.start()
    const commit = kit.server.commit(shopWith('nginx'))
    const hostKey = kit.server.renewHostKey()
    {
      await using checkout = await fetch(kit, kit.ssh)
      expect(checkout).toMatchObject({ commit, hostKey, project: {} })
    }
    const credential = readFileSync(join(kit.server.folder, 'host-key'), 'utf8')
    expect(await outcomeOf(kit, { ...kit.ssh, credential })).toContain('Permission denied')
    const other = kit.server.renewHostKey()
    expect(await outcomeOf(kit, { ...kit.ssh, hostKey })).toContain(`${other}, and not ${hostKey}`)
  })

  it('accepts the host key of any type that its server has', async () => {
    const kit = await GitKit.start()
    const commit = kit.server.commit(shopWith('nginx'))
    for (const hostKey of [kit.server.addHostKey('ecdsa'), kit.server.addHostKey('rsa')]) {
      await using checkout = await fetch(kit, { ...kit.ssh, hostKey, isOnlyResolved: true })
      expect(checkout).toMatchObject({ commit, hostKey })
    }
  })

  it('may have commits of SHA-256', async () => {
    const kit = await GitKit.start()
    rmSync(join(kit.server.folder, 'shop/.git'), { recursive: true })
    kit.server.git('init', '--quiet', '--initial-branch=main', '--object-format=sha256')
    const commit = kit.server.commit(shopWith('nginx'))
    expect(commit).toHaveLength(64)
    expect([await outcomeOf(kit), await outcomeOf(kit, kit.ssh)]).toEqual([commit, commit])
  })

  it('is refused if its model is larger than that of a pasted project may be', async () => {
    const kit = await GitKit.start()
    const values = Array.from({ length: 30 }, (_, at) => `V${at}: $LONG`).join(', ')
    kit.server.commit(shopWith('nginx', `environment: {${values}}`))
    const env = `LONG=${'a'.repeat(100_000)}`
    expect(await outcomeOf(kit, { env })).toMatch(/^the project is too large: a node takes \d+ b/)
  })

  it("is fetched in the group by which the machine's firewall knows guests", async ({ skip }) => {
    skip(process.geteuid?.() !== 0, 'only root starts passt in that group')
    const kit = await GitKit.start()
    const groups: (number | undefined)[] = []
    kit.server.intercept = (response) => {
      for (const fd of readdirSync('/proc/self/fd'))
        groups.push(statSync(`/proc/self/fd/${fd}`, { throwIfNoEntry: false })?.gid)
      response.writeHead(404).end()
    }
    await outcomeOf(kit)
    expect(groups).toContain(65_529)
  })

  it('is fetched only with the network rights of the namespace', async () => {
    const kit = await GitKit.start()
    const commit = kit.server.commit(shopWith('nginx'))
    await kit.setNamespace('club', { reachesLan: false })
    expect(await outcomeOf(kit, { namespace: 'club' })).toContain('club may not reach the LAN')
    const real = await GitKit.start({ isDev: false })
    expect(await outcomeOf(real, kit.https)).toContain('no guest may reach 127.0.0.1')
    expect(kit.server.requests).toEqual([])
    await kit.setNamespace('club', { reachesLan: true })
    expect(await outcomeOf(kit, { namespace: 'club' })).toBe(commit)
  })

  it('cannot send git to another server', async () => {
    const kit = await GitKit.start()
    using other = await GitServer.start()
    const Location = `${other.httpsUrl}/info/refs?service=git-upload-pack`
    kit.server.intercept = (response) => void response.writeHead(302, { Location }).end()
    expect(await outcomeOf(kit)).toContain('redirects to another server')
    const { prefix, git } = gitSandboxFor((await prepareComposeProgram()).command, LIMITS)
    const words = [...prefix, ...git, '-c', 'http.proxy=', 'ls-remote', other.httpsUrl]
    const direct = spawnSync('env', words, { encoding: 'utf8', cwd: '/', timeout: 60_000 })
    expect(direct.stderr).toContain('Failed to connect')
    expect(other.requests).toEqual([])
  })

  it.each([
    ['large in its compressed form', { large: randomBytes(5 * 2 ** 20) }],
    ['large once unpacked', { large: Buffer.alloc(20 * 2 ** 20, 'a') }],
    ['large with holes', { large: Buffer.alloc(20 * 2 ** 20) }],
    ['of many files', Object.fromEntries(Array.from({ length: 201 }, (_, at) => [at, '']))],
  ])('is refused with a commit that is %s', async (_, files) => {
    const kit = await GitKit.start()
    kit.server.commit({ ...shopWith('nginx'), ...files })
    expect(await outcomeOf(kit)).toMatch(/^the commit is too large: a node takes 200 files, and 4 /)
  })

  it('is given up when its server stalls', async () => {
    const kit = await GitKit.start()
    kit.server.intercept = () => {}
    const outcome = await outcomeOf(kit, {}, { ...LIMITS, timeoutMs: 1_000 })
    expect(outcome).toContain('the fetch has not ended within 1 s')
  })

  it('waits for a place on the node', async () => {
    const kit = await GitKit.start()
    kit.server.commit(shopWith('nginx'))
    const length = SHARE_LIMITS.checkouts.totalMax
    const all = await Promise.all(Array.from({ length: length + 1 }, () => outcomeOf(kit)))
    expect(all.filter((one) => one.includes('as many checkouts'))).toHaveLength(1)
    for (const slot of Array.from({ length }, () => checkouts.take({}))) slot[Symbol.dispose]()
  })
})
