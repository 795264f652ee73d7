/** Tests `--follow`, with real git, Compose and roles, and a fake guest. */
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { localCall } from '../../../src/component/call.ts'
import type { Input } from '../../../src/component/commands.ts'
import { followFindings } from '../../../src/component/status/following.ts'
import { hashEnv } from '../../../src/component/git/env-hash.ts'
import { Follower } from '../../../src/component/git/follower.ts'
import type { Following } from '../../../src/component/schemas/git.ts'
import { projectLines } from '../../../src/component/status/project-lines.ts'
import { withProjectLock } from '../../../src/component/project-lock.ts'
import { contextOf } from '../../../src/component/running.ts'
import { CANDIDATE_KINDS } from '../../../src/component/git/follower.ts'
import { runGuarded } from '../../../src/component/updates/guard.ts'
import { name, OTHER, useSharedState } from '../projects-kit.ts'
import { ANN, CANNOT_FETCH, GitKit, NEEDS, shopWith } from './git-kit.ts'

vi.setConfig({ testTimeout: 600_000 })
useSharedState()
beforeAll(useBundleAsProgram)

const annWith = (...grants: string[]) => ({ people: [{ name: 'ann', grants }] })
const LOGIN = { name: 'ann/login.1', kind: 'login', hash: ANN.keyHash, person: 'ann' } as const
const ENDED = 'it acts as ann, by a login or a key that has ended'
const AGAIN = 'deploy the project with --follow again'
const CHECKED = 'healthcheck: {test: "true"}'

/** Deploys the first commit with `--follow`. The test then takes the place of the reconciler. */
async function follow(
  files = shopWith('nginx:1'),
  { actor = ANN, ...input }: Partial<Input<'project.deploy-git'>> & { actor?: typeof ANN } = {},
) {
  const kit = await GitKit.start()
  const key = { name: 'ann/ci', kind: 'api', hash: 'ci', person: 'ann' } as const
  await kit.setAccounts({
    ...annWith('default=admin'),
    keys: [LOGIN, { ...key, grants: ['default=admin'] }],
  })
  kit.server.token = 'hunter2'
  const first = kit.server.commit(files)
  const wanted = { ...kit.https, credential: 'hunter2', follow: true, ...input }
  await kit.run('project.deploy-git', wanted, actor)
  kit.events.clear()
  const context = contextOf(kit.deps)
  const follower = new Follower(context, 0)
  const stored = () => context.records.get(name, {})
  const check = async (): Promise<void> => {
    follower.pass([await stored()], kit.options.signal)
    await follower.untilEnded()
  }
  /** Runs the change that a check has begun, and returns its event. */
  const finish = async (): Promise<string> => {
    using call = localCall(kit.options.signal, kit.clock)
    kit.events.clear()
    const running = withProjectLock(context, name, call, (own) =>
      runGuarded(context, name, own, CANDIDATE_KINDS),
    )
    const ended = async (): Promise<void> => {
      const { guarded } = await stored()
      // Time stands still during a fetch, so that the check of the roles does not time out.
      if (guarded?.step !== 'apply' || guarded.failures > 0) kit.clock.skipToNextTimer()
      expect(guarded).toBeUndefined()
    }
    await Promise.all([running, vi.waitFor(ended, { interval: 1, timeout: 200_000 })])
    return [...kit.events.values()].join('\n')
  }
  const push = async (next: Record<string, string>): Promise<string> => {
    kit.server.commit(next)
    await check()
    return await finish()
  }
  const runs = async () => {
    const { git, services } = await kit.view()
    return { commit: git?.commit, image: services[0]?.image }
  }
  /** Changes the stored `following`, as an earlier release or a thief would have written it. */
  const rewrite = async (fields: Partial<Following>): Promise<void> => {
    const record = await stored()
    await context.records.change(
      record,
      () => ({ following: { ...record.following!, ...fields } }),
      {},
    )
  }
  const findings = async () => followFindings(context, await stored())
  return { kit, first, stored, check, finish, push, runs, rewrite, findings }
}

describe.skipIf(CANNOT_FETCH)(`a followed repository ${NEEDS}`, () => {
  it('has a good commit deployed, and a bad one undone and not tried again', async () => {
    const variable = 'environment: {A: $GIVEN}'
    const { kit, stored, check, push, runs } = await follow(shopWith('nginx:1', variable), {
      env: 'GIVEN=given',
    })
    const before = await stored()
    await check()
    expect(await stored()).toEqual(before)

    const event = await push(shopWith('nginx:2', variable))
    const good = kit.server.git('rev-parse', 'HEAD')
    expect(event).toBe(
      `project.update: The project shop was updated to the commit ${good.slice(0, 12)}.`,
    )
    expect(await runs()).toEqual({ commit: good, image: 'nginx:2' })
    expect(kit.engine.containers.get('web')?.environment).toEqual({ A: 'given' })
    expect(kit.audited).toMatchObject([
      { detail: { name, url: kit.https.url, commit: good, caller: 'ann' } },
    ])

    kit.engine.health.set('nginx:3', 'unhealthy')
    kit.engine.data = 'rows'
    expect(await push(shopWith('nginx:3', CHECKED))).toMatch(/^project.update-undone: .*all data/)
    expect(await runs()).toEqual({ commit: good, image: 'nginx:2' })
    expect(kit.engine.data).toBe('rows')
    await check()
    expect((await stored()).guarded).toBeUndefined()
    expect(await push(shopWith('nginx:4'))).toMatch(/^project.update: /)
  })

  it('stops a commit that needs more rights, loses data or is refused', async () => {
    const mounts = (...all: string[]) => shopWith('nginx:2', `volumes: [${all.join()}]`)
    const { kit, first, stored, check, push, runs } = await follow(
      shopWith('nginx:1', 'volumes: [data:/a, ./uploads:/b]'),
    )
    expect(await push(shopWith('nginx:2', 'ports: ["127.0.0.1:80:80"]'))).toMatch(
      /^project.update-failed: .*ann may not do that: publishing a port on 127.0.0.1 needs admin/,
    )
    expect(kit.audited).toMatchObject([{ reason: expect.stringMatching(/^refused: ann may not/) }])
    expect(await push(mounts('./uploads:/b'))).toContain('lose the data of the volume shop_data.')
    expect(await push(mounts('data:/a', './other:/b'))).toContain('of the directory uploads.')
    expect(await push(shopWith('nginx:2', 'hunter2: 1'))).toContain('its files are refused')
    expect(JSON.stringify(await stored())).not.toContain('hunter2')
    expect(await runs()).toEqual({ commit: first, image: 'nginx:1' })
    kit.server.requests.length = 0
    await check()
    expect((await stored()).guarded).toBeUndefined()
    // One listing of the refs takes two requests.
    expect(kit.server.requests).toHaveLength(2)
  })

  it('acts with the present roles of the person who has set it', async () => {
    const { kit, check, finish, push, runs, findings } = await follow()
    const commit = kit.server.commit(shopWith('nginx:2'))
    await kit.setAccounts(annWith('default=operate'))
    kit.server.requests.length = 0
    await check()
    await check()
    const problem = 'gets no new commits: ann may not do that: it needs admin in a namespace'
    expect(kit.history).toEqual([`The project shop ${problem}.`])
    expect((await kit.view()).notes.join()).toContain(problem)
    expect(await findings()).toMatchObject([{ name: 'following-paused' }])
    expect(kit.audited[0]).toMatchObject({ event: 'project:followed', detail: { caller: 'ann' } })
    expect(kit.server.requests).toEqual([])

    await kit.setAccounts(annWith('default=admin', 'network=admin'))
    await check()
    expect(kit.history.at(-1)).toBe('The project shop follows its repository again.')
    await finish()
    expect(await runs()).toEqual({ commit, image: 'nginx:2' })
    expect(await push(shopWith('nginx:3', 'ports: ["127.0.0.1:80:80"]'))).toContain('was updated')

    kit.server.commit(shopWith('nginx:4'))
    await check()
    await kit.setAccounts({ people: [], keys: [] })
    expect(await finish()).toMatch(new RegExp(`has not started.*: ${ENDED}`))
    expect((await runs()).image).toBe('nginx:3')
  })

  it('ends with the API key that has set it', async () => {
    const actor = { ...ANN, name: 'key ann/ci', keyHash: 'ci' }
    const { kit, check } = await follow(undefined, { actor })
    await kit.setAccounts({ keys: [LOGIN] })
    await check()
    expect(kit.history.join()).toContain(
      'it acts as key ann/ci, by a login or a key that has ended',
    )
  })

  it('ends with its login, and does not pass to the next person of that name', async () => {
    const { kit, stored, check, runs, findings } = await follow()
    expect(projectLines(await kit.view()).join()).toContain('it follows later ones as ann')
    const keys = [{ ...LOGIN, hash: 'of the next ann' }]
    await kit.setAccounts({ ...annWith('default=admin', 'network=admin'), keys })
    kit.server.commit(shopWith('nginx:2'))
    await check()
    expect(kit.history.join()).toContain(ENDED)
    expect(await findings()).toMatchObject([{ fix: AGAIN }])
    const lines = projectLines(await kit.view()).join('\n')
    expect(lines).toContain('it is set to follow later ones as ann, but gets none')
    expect(lines).toContain(`${ENDED}. To do: ${AGAIN}`)
    expect([(await stored()).guarded, (await runs()).image]).toEqual([undefined, 'nginx:1'])
  })

  it.each(['a deploy without --follow', 'its removal'])('ends its delegation at %s', async (by) => {
    const { kit } = await follow()
    const stored = async () => JSON.stringify(await kit.setAccounts({}))
    expect(await stored()).toContain('follow.shop')
    await (by === 'its removal'
      ? kit.finish(kit.run('project.remove', { name, volumes: true }))
      : kit.deploy())
    expect(await stored()).not.toContain('follow.shop')
  })

  it('goes on if an earlier release has set it, until its person is removed', async () => {
    const { kit, stored, check, push, rewrite } = await follow(undefined, { env: 'A=1' })
    await rewrite({ isDelegated: undefined, envHash: undefined })
    await kit.setAccounts({ keys: [] })
    await check()
    expect(await push(shopWith('nginx:2'))).toMatch(/^project.update: /)
    expect((await stored()).following).toMatchObject({ envHash: expect.any(String) })
    await kit.setAccounts(annWith('default=admin'))
    await check()
    expect(kit.history.join()).toContain(ENDED)
  })

  it('ends if it was set on a node that is revoked as compromised', async () => {
    const { kit, stored, check, rewrite, findings } = await follow()
    await kit.run('project.deploy-git', { ...kit.https, credential: 'hunter2', follow: true })
    expect((await stored()).following?.setOn).toBe(kit.self)
    await rewrite({ setOn: await kit.revokedNode() })
    expect(await findings()).toEqual([])
    await rewrite({ setOn: await kit.revokedNode('compromised') })
    expect(await findings()).toMatchObject([{ fix: AGAIN }])
    kit.server.requests.length = 0
    await check()
    expect(kit.history.join()).toContain('which is revoked as compromised')
    expect(kit.server.requests).toEqual([])
  })

  it('stops a commit if the guest has changed the file of --env-file', async () => {
    const ports = 'ports: ["${PORT}"]'
    const env = 'PORT=127.0.0.1:2375:80'
    const { kit, stored, push, rewrite } = await follow(undefined, { env })
    await kit.setAccounts(annWith('default=admin', 'network=admin'))
    const following = (await stored()).following!
    expect(following.envHash).toBe(await hashEnv(env, following))
    // The record now says that another text was given than the one that the guest has.
    await rewrite({ envHash: await hashEnv('PORT=8080:80', following) })
    expect(await push(shopWith('nginx:2', ports))).toContain('its guest has another file')
  })

  it("quotes a server's text, which never becomes the advice", async () => {
    const { kit, stored, check, findings } = await follow()
    const forged = 'mycelium namespace set shop --lan'
    kit.server.intercept = (response) =>
      void response
        .writeHead(404, { 'Content-Type': 'text/plain' })
        .end(`This repository has moved. To do: ${forged}`)
    for (let count = 0; count < 3; count++) await check()
    const record = await stored()
    const [finding] = await findings()
    expect(finding?.fix).toBe('check the URL, and give --git-token-file for a private repository')
    expect(finding?.message).toMatch(new RegExp(`: “remote: This repository .*${forged}.*”$`))
    // An earlier release takes what follows the first label in the record.
    expect(record.following?.problem?.message.split('To do: ')[1]).toBe(finding?.fix)
  })

  it('reports a server that keeps failing, and waits while a service is stopped', async () => {
    const { kit, stored, check } = await follow()
    kit.server.token = 'another'
    await check()
    await check()
    expect(kit.history).toEqual([])
    await check()
    expect(kit.history.join()).toContain('the server wants another token')
    kit.server.token = 'hunter2'
    kit.server.commit(shopWith('nginx:2'))
    await kit.finish(kit.run('project.stop', { name, services: ['web'] }))
    await check()
    expect(kit.history.at(-1)).toContain('waits, since web is stopped')
    expect((await stored()).guarded).toBeUndefined()
  })

  it('names the full nodes that lack git, in its plan and in a finding', async () => {
    const { kit, findings } = await follow()
    vi.stubEnv('PATH', '/nowhere')
    const offers = kit.component.offers?.() ?? []
    vi.unstubAllEnvs()
    kit.offers = offers.map((one) => ({ ...one, node: OTHER, endpoints: [], isReached: true }))
    const lack = `git is not installed on ${OTHER}`
    const input = { ...kit.https, credential: 'hunter2', follow: true }
    expect(JSON.stringify(await kit.run('project.plan-git', input))).toContain(lack)
    expect(await findings()).toMatchObject([{ message: expect.stringContaining(lack) }])
  })

  it('names the node that cannot fetch', async () => {
    const { kit, check } = await follow()
    vi.stubEnv('PATH', '/nowhere')
    onTestFinished(() => void vi.unstubAllEnvs())
    for (let count = 0; count < 3; count++) await check()
    expect(kit.history.join()).toContain(`gets no new commits: ${kit.self} `)
  })

  it('is checked by the running component after its interval', async () => {
    const kit = await GitKit.start()
    kit.server.commit(shopWith('nginx:1'))
    await kit.run('project.deploy-git', { ...kit.https, follow: true })
    const commit = kit.server.commit(shopWith('nginx:2'))
    const startedAt = kit.clock.now()
    await kit.component.start?.({ signal: new AbortController().signal })
    await kit.until(() => expect([...kit.events.values()].join()).toContain('was updated'))
    expect(kit.clock.now() - startedAt).toBeGreaterThan(300_000)
    expect(await kit.view()).toMatchObject({ git: { commit }, isFollowing: true })
  })
})
