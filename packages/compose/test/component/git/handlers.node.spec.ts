/** Tests deploys from a repository, with real git and Compose, and a fake guest. */
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { AUTHORITIES_LENGTH_MAX } from '../../../src/component/schemas/git.ts'
import { GIT_CREDENTIAL } from '../../../src/component/git/secret.ts'
import { projectLines } from '../../../src/component/status/project-lines.ts'
import { ProjectStore } from '../../../src/component/store.ts'
import { name, OTHER, useSharedState } from '../projects-kit.ts'
import { ANN, CANNOT_FETCH, GitKit, NEEDS, shopWith } from './git-kit.ts'

vi.setConfig({ testTimeout: 600_000 })
useSharedState()
beforeAll(useBundleAsProgram)

describe.skipIf(CANNOT_FETCH)(`a deploy from a repository ${NEEDS}`, () => {
  it('takes the commit of its plan, which ps and the history show', async () => {
    const kit = await GitKit.start()
    const first = kit.server.commit(shopWith('nginx:1'))
    const { commit, lines } = await kit.run('project.plan-git', kit.https)
    const origin = `${first.slice(0, 12)} of ${kit.https.url}`
    expect(lines.slice(0, 2)).toEqual(['project     shop', `commit      ${origin}`])
    expect(kit.changes).toEqual([])
    const second = kit.server.commit(shopWith('nginx:2'))
    await kit.run('project.deploy-git', { ...kit.https, commit })
    expect(projectLines(await kit.view()).join('\n')).toMatch(`nginx:1\n  commit: ${origin}`)
    expect([...kit.events.values()]).toEqual([
      `project.deploy: The project shop was deployed from commit ${first.slice(0, 12)}.`,
    ])

    await kit.run('project.deploy-git', kit.https)
    expect((await kit.view()).git?.commit).toBe(second)
    await kit.finish(kit.disks.revert(name, kit.options))
    expect((await kit.view()).git?.commit).toBe(first)
    await kit.deploy()
    expect((await kit.view()).git).toBeUndefined()
  })

  it('remembers the host key, and keeps the deploy key only while it follows', async () => {
    const kit = await GitKit.start()
    const stored = () => new ProjectStore(kit.deps).get(name, {})
    kit.server.commit(shopWith('nginx'))
    await kit.run('project.deploy-git', { ...kit.ssh, follow: true, env: 'A=hunter2' })
    await kit.addFullNode(GIT_CREDENTIAL)
    const record = await stored()
    expect(GIT_CREDENTIAL.holdersOf(record)).toEqual([kit.self, OTHER])
    expect(String(GIT_CREDENTIAL.open(kit.deps, record))).toBe(kit.ssh.credential)
    expect(JSON.stringify(record)).not.toMatch(/OPENSSH|hunter2/)
    expect((await kit.plan()).warnings?.join()).toContain('it stops following its repository')

    const hostKey = kit.server.renewHostKey()
    await expect(kit.run('project.plan-git', kit.ssh)).rejects.toThrow(
      `has the host key ${hostKey}`,
    )
    await kit.run('project.deploy-git', { ...kit.ssh, hostKey })
    const { following, git } = await stored()
    expect({ following, hostKey: git?.hostKey }).toEqual({ following: undefined, hostKey })
  })

  it('stores and shows a URL without its user, which may be a token', async () => {
    const kit = await GitKit.start()
    kit.server.commit(shopWith('nginx'))
    const input = {
      ...kit.https,
      url: kit.https.url.replace('//', '//gldt-made-up@'),
      follow: true,
    }
    const said = [
      await kit.run('project.plan-git', input),
      await kit.run('project.deploy-git', input),
    ]
    const stored = await new ProjectStore(kit.deps).get(name, {})
    expect(JSON.stringify([said, stored])).not.toContain('gldt')
  })

  it("checks in its plan that a followed project's CAs fit into its record", async () => {
    const kit = await GitKit.start()
    kit.server.commit(shopWith('nginx'))
    const planWith = (length: number) => {
      const registryAuthorities = Array.from({ length }, (_, at): [string, string] => [
        `r${at}.test`,
        'A'.repeat(AUTHORITIES_LENGTH_MAX),
      ])
      return kit.run('project.plan-git', { ...kit.https, registryAuthorities, follow: true })
    }
    expect(JSON.stringify(await planWith(3))).toContain('later commits may fail for lack of room')
    await expect(planWith(4)).rejects.toMatchObject({ code: 'ERR_NODE_USAGE' })
  })

  it("needs the caller's rights, and a caller whose roles can be looked up later", async () => {
    const kit = await GitKit.start()
    const commit = kit.server.commit(shopWith('nginx', 'ports: ["127.0.0.1:80:80"]'))
    await expect(kit.run('project.deploy-git', kit.https, ANN)).rejects.toThrow(
      'publishing a port on 127.0.0.1 needs admin on the network',
    )
    const following = { ...kit.https, follow: true }
    await expect(kit.run('project.deploy-git', following, ANN)).rejects.toThrow('neither a person')
    await expect(kit.run('project.deploy-git', { ...following, ref: commit })).rejects.toThrow(
      'a commit never changes',
    )
    await kit.setNamespace('club', { reachesLan: false })
    const inClub = { ...ANN, namespace: 'club' }
    await expect(kit.run('project.plan-git', kit.https, inClub)).rejects.toThrow(
      'not reach the LAN',
    )
    expect(kit.changes).toEqual([])
  })
})
