/** Tests the names of a project through failed deploys and rollbacks. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Actor, ConflictError } from '@mycelium/component'
import { NamedStore } from '@mycelium/component/records'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as z from 'zod'
import { type CertificatesOfProjects, DOMAIN_KEY } from '../../../src/component/index.ts'
import { ProjectStore } from '../../../src/component/store.ts'
import { PROXY_SERVICE } from '../../../src/core/https/proxy-backends.ts'
import { chosenNameOf } from '../../../src/core/model/site.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

const domain = 'example.org'
const siteOf = (isPublic: boolean, host = name) => ({
  ...{ domain, choice: { routes: ['443'], isPublic, keepsPorts: false }, isPassedThrough: true },
  routes: [{ names: [`${host}.${domain}`], path: '', service: 'web', port: 443, isTls: true }],
})
const shop = (image: string, https = siteOf(false)) => sourceOf({ web: { image } }, { https })

async function start(): Promise<ProjectsKit> {
  const kit = new ProjectsKit()
  kit.lan.range = 'dhcp'
  const store = new NamedStore(kit.deps, DOMAIN_KEY, z.object({ domain: z.string() }))
  await store.replace('', () => ({ domain }), {})
  return kit
}

it('--no-public holds after a failed deploy, and after a rollback', async () => {
  const kit = await start()
  await kit.deploy(shop('web:1', siteOf(true)))
  kit.engine.unknown.add('web:2')
  await expect(kit.deploy(shop('web:2'))).rejects.toThrow('cannot be pulled')
  const reach = async () => [
    kit.lan.routes?.[0]?.isPublic,
    (await kit.run('project.https', { name })).choice?.isPublic,
  ]
  expect.soft(await reach()).toEqual([false, false])
  await kit.disks.rollBack(name, 'deploy-1', {})
  expect(await reach()).toEqual([false, false])
})

it('a rollback completes if its name now belongs to another project', async () => {
  const kit = await start()
  await kit.deploy(shop('web:1', siteOf(false, 'cloud')))
  await kit.deploy(shop('web:2'))
  kit.before['house.route'] = () => {
    delete kit.before['house.route']
    throw new ConflictError('the name is taken')
  }
  await kit.disks.rollBack(name, 'deploy-1', {})
  expect((await kit.view()).notes.join()).toContain('names are not published')
})

it('a first deploy with a proxy changes nothing if the proxy cannot be downloaded', async () => {
  const cache = await mkdtemp(join(tmpdir(), 'mycelium-cache-'))
  onTestFinished(() => rm(cache, { recursive: true, force: true }))
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('XDG_CACHE_HOME', cache)
  vi.stubEnv('DEBIAN_MIRROR', `file:${cache}/missing`)
  const kit = await start()
  const source = shop('web:1', { ...siteOf(false), isPassedThrough: false })
  await expect(kit.deploy(source)).rejects.toThrow("HTTPS needs a proxy from Debian's packages")
  expect(await new ProjectStore(kit.deps).find(name, {})).toBeUndefined()
}, 120_000)

it('a project stays new until a deploy succeeds', async () => {
  const kit = await start()
  kit.connect = () => {
    kit.engine.unknown.add('typo:1')
    return kit.engine.connect()
  }
  await expect(kit.deploy(shop('typo:1'))).rejects.toThrow('cannot be pulled')
  await expect(kit.deploy(shop('typo:1'))).rejects.toThrow('cannot be pulled')
  expect((await kit.run('project.https', { name })).isNew).toBe(true)
})

it("a remote caller gets neither another project's own name, nor one below it", async () => {
  const kit = await start()
  await kit.deploy(shop('web:1'))
  const records = new ProjectStore(kit.deps)
  await records.create({ ...(await records.get(name, {})), name: 'pet-shop' }, {})
  const input = { name, source: shop('web:1', siteOf(false, 'pet-shop')) as never, wishes: {} }
  const { lacks } = await kit.run('project.plan', input, { namespace: 'default' } as Actor)
  expect(lacks).toEqual(['pet-shop.example.org belongs to another project'])
  expect(chosenNameOf(name, siteOf(false, 'api.pet-shop'))).toBe('api.pet-shop.example.org')
})

it('--shared is kept for a project whose only port is 443', async () => {
  const kit = await start()
  const ports = [{ service: 'web', port: 443, protocol: 'tcp' as const }]
  await kit.deploy({ ...shop('web:1'), ports }, { isShared: true })
  await kit.deploy({ ...shop('web:1'), ports })
  expect(kit.lan.vms).toEqual([])
})

it('a proxy that has not been started yet is not checked', async () => {
  const kit = await start()
  await kit.deploy(sourceOf({ [PROXY_SERVICE]: {} }))
  const { withCertificates } = kit.component.provides as CertificatesOfProjects
  const check = () => withCertificates(name, new AbortController().signal, async () => true)
  expect(await check()).toBe(true)
  kit.engine.change(PROXY_SERVICE, { Status: 'created' })
  expect(await check()).toBeUndefined()
})

it('a check of certificates outlasts a gateway that restarts', async () => {
  const kit = await start()
  await kit.deploy(sourceOf({ [PROXY_SERVICE]: {} }))
  const { withCertificates } = kit.component.provides as CertificatesOfProjects
  let attempts = 0
  kit.connect = () =>
    ++attempts > 1 ? kit.engine.connect() : Promise.reject(new Error('no route'))
  const checking = withCertificates(name, new AbortController().signal, async () => true)
  await Promise.race([checking, kit.until(() => expect(attempts).toBeGreaterThan(1))])
  expect(await checking).toBe(true)
})
