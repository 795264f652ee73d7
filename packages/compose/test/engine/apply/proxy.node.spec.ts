/** Tests HAProxy and the updates behind it, with the guest's real engine and with curl. */
import { execFile } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { buildCertificate, checkRequest } from '@mycelium/identity/x509'
import { SPLICED_PORTS } from '@mycelium/interface'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { PROXY_SERVICE } from '../../../src/core/https/proxy-backends.ts'
import { ADMIN_PORT, CONFIG_VARIABLE } from '../../../src/core/https/proxy-layout.ts'
import { withProxy } from '../../../src/engine/apply/proxy-service.ts'
import { createProjectEngine, type ProjectEngine, type ProjectSource } from '../../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { busyboxArchive, execute, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()
const notLong = IS_LONG_FORM ? '' : ' (only in the long form)'
const NAME = 'shop.example.test'
/** The engine has a network namespace of its own, in which this port is free. */
const ECHO_PORT = 81
const { publicKey, privateKey: issuerKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
let native: NativeEngine
let engine: ProjectEngine
let caFile: string

/** The server listens only once `gate` exists. Its page `held` ends once `release` exists. */
const serving = (version: string, gate = '/'): string[] => [
  'sh',
  '-c',
  `mkdir -p /www/cgi-bin; cd /www; printf ${version} | tee index.html > api
  printf '#!/bin/sh\\necho; env' > cgi-bin/env
  printf '#!/bin/sh\\necho; : > /held
  until [ -e /signals/release ]; do sleep 0.1; done; printf ${version}' > cgi-bin/held
  chmod +x cgi-bin/*; until [ -e ${gate} ]; do sleep 0.1; done; exec httpd -f`,
]

function shop(command: string[]): ProjectSource {
  const web = {
    ...{ command, network_mode: undefined, networks: { default: null } },
    volumes: [{ type: 'bind', source: '/srv', target: '/signals' }],
    healthcheck: { test: ['CMD', 'wget', '-qO-', '127.0.0.1'], interval: '500ms', retries: 999 },
    deploy: { update_config: { order: 'start-first' } },
  }
  const api = { command: serving('api'), network_mode: 'host' }
  const route = { names: [NAME], port: 80, isTls: false }
  const https = {
    ...{ choice: { routes: [], isPublic: false, keepsPorts: false }, isPassedThrough: false },
    routes: [
      { ...route, path: '', service: 'web' },
      { ...route, path: '/api', service: 'api' },
      { ...route, path: '/echo', service: 'api', port: ECHO_PORT },
    ],
  }
  const model = { services: {}, networks: { default: { name: 'shop_default' } } }
  return sourceOf({ web, api }, { model, https })
}

/** Returns the project as a release without the `tune` settings has deployed it. */
function withOlderProxy(): ProjectSource {
  const { https: _, model, ...source } = withProxy(shop(serving('one')))
  const older = JSON.stringify(model).replaceAll(/ {2}tune\.\S+ \d+\\n/g, '')
  return { ...source, model: JSON.parse(older) as ProjectSource['model'] }
}

async function curl(url: string, ...options: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('nsenter', [
    ...[`--target=${native.pid}`, '--net', 'curl', '-sS', '--noproxy', '*', '--cacert', caFile],
    ...['--connect-to', `:443:127.0.0.1:${SPLICED_PORTS.https}`],
    ...['--connect-to', `:80:127.0.0.1:${SPLICED_PORTS.http}`],
    ...[...options, url.startsWith('/') ? `https://${NAME}${url}` : url],
  ])
  return stdout
}

async function sign(): Promise<string> {
  const wanted = { subject: NAME, hosts: [NAME] }
  const checked = checkRequest(await engine.certificates().request('domain', [NAME]), wanted)!
  return buildCertificate({ ...wanted, ...checked, issuer: 'test', issuerKey, usage: 'server' })
}

const PATIENCE = { timeout: 120_000, interval: 100 }
const untilServed = (text: string) =>
  expect.poll(() => curl('/').catch(String), PATIENCE).toBe(text)
const webs = async () => (await engine.services()).filter(({ name }) => name === 'web')

describe.skipIf(lack)(`the proxy of a project${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    caFile = join(dirname(native.socketPath), 'ca.pem')
    const names = { subject: 'test', issuer: 'test' }
    await writeFile(
      caFile,
      buildCertificate({ ...names, publicKey, issuerKey, usage: 'authority' }),
    )
    await engine.apply({ ...withOlderProxy(), archives: [await busyboxArchive()] }, { open })
  }, 600_000)

  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('gets the present configuration from an update, which starts no stopped service', async () => {
    const source = shop(serving('one'))
    // An older release has stored the site with the version too.
    const addSite = `s|^{"source":{|&"https":${JSON.stringify(source.https)},|`
    await native.run('sh', '-c', 'sed -i "$0" /srv/mycelium/version-*', addSite)
    const printing = { service: PROXY_SERVICE, command: ['sh', '-c', `echo "$${CONFIG_VARIABLE}"`] }
    const config = async () => (await execute(engine, printing)).stdout
    await engine.stop(['api'])
    expect(await engine.wouldUpdate()).toBe(true)
    expect((await engine.update()).changes).toEqual(['service mycelium-https: replaced'])
    expect(await config()).toContain('tune.bufsize')
    expect(await engine.wouldUpdate()).toBe(false)
    expect((await engine.preview(source)).changes).toEqual(['service api: started'])
    await engine.revert()
    expect(await config()).toMatch(/^global(?!.*tune\.)/s)
  })

  it('stays stopped in an update that gives it the present configuration', async () => {
    await engine.stop([PROXY_SERVICE])
    expect((await engine.update()).changes).toEqual(['service mycelium-https: replaced'])
    expect(await engine.services()).toContainEqual(
      expect.objectContaining({ name: PROXY_SERVICE, state: 'created', isStopped: true }),
    )
    await engine.revert()
  })

  it('gets the present configuration from a deploy of the same project', async () => {
    const { changes } = await engine.apply(shop(serving('one')), { open })
    expect(changes).toEqual(['service mycelium-https: replaced'])
    expect(await engine.wouldUpdate()).toBe(false)
  })

  it('serves a certificate only for its own key, which only root reads', async () => {
    const certificates = engine.certificates()
    expect(await certificates.served(NAME)).toBeUndefined()
    const [outdated, chain] = [await sign(), await sign()]
    await expect(certificates.install('domain', outdated)).rejects.toThrow('private key')
    await certificates.install('domain', chain)
    // A daemon repeats the step if its answer is lost.
    await certificates.install('domain', chain)
    await expect(certificates.install('domain', outdated)).rejects.toThrow('has failed')
    expect(await certificates.served(NAME)).toBe(chain.trim())
    expect(await native.run('stat', '-c%a', '/srv/mycelium/https/domain.pem')).toBe('600\n')
  })

  it('routes by name and path, redirects HTTP, and replaces forged headers', async () => {
    await untilServed('one')
    expect(await curl('/api')).toBe('api')
    expect(await curl('/', '-H', 'Host: other.test', '-w%{http_code}')).toMatch(/No route.*421/s)
    expect(await curl('https://local.invalid', '-kw%{http_code}')).toContain('404')
    expect(await curl(`http://${NAME}/api`, '-L')).toBe('api')
    const seen = await curl('/cgi-bin/env', '-HX-Forwarded-For: forged', '-HForwarded: forged')
    expect(seen).toContain('HTTP_X_FORWARDED_PROTO=https')
    expect(seen).not.toContain('forged')
    expect((await engine.preview(shop(serving('one')))).changes).toEqual([])
  })

  it('offers a window of 1 MiB, and passes 64 kB of headers both ways', async () => {
    const program = join(import.meta.dirname, '../../programs/large-headers.ts')
    const { stdout } = await promisify(execFile)('nsenter', [
      ...[`--target=${native.pid}`, '--net', process.execPath, program],
      ...[NAME, `${SPLICED_PORTS.https}`, `${ECHO_PORT}`],
    ])
    const echoed = [64_000, 64_000, 64_000, 64_000]
    expect(JSON.parse(stdout)).toEqual({ initialWindowSize: 2 ** 20, echoed })
  })

  it('outlasts four seconds of CPU time without progress, as a stalled vCPU causes', async () => {
    const orders = 'expert-mode on; debug dev loop 4000; show info'
    const spin = `echo '${orders}' | nc 127.0.0.1 ${ADMIN_PORT}`
    const spun = await execute(engine, { service: PROXY_SERVICE, command: ['sh', '-c', spin] })
    expect(spun).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\s*Name: HAProxy/) })
    expect(await curl('/')).toBe('one')
  })

  it('starts a new version first, and lets the old one finish its requests', async () => {
    await expect.poll(webs, PATIENCE).toMatchObject([{ health: 'healthy' }])
    const held = curl('/cgi-bin/held')
    const isHeld = { service: 'web', command: ['test', '-e', '/held'] }
    await expect.poll(() => execute(engine, isHeld), PATIENCE).toMatchObject({ code: 0 })
    const answers: string[] = []
    const onProgress = vi.fn<(line: string) => void>()
    const state = { isDone: false, waits: 0 }
    const applying = engine.apply(shop(serving('two', '/signals/ready')), { open, onProgress })
    void Promise.allSettled([applying]).then(() => (state.isDone = true))
    while (!state.isDone) {
      const answer = await curl('/?[1-5]', '-w', ' ', '--rate', '20/s').catch(String)
      answers.push(...answer.trim().split(' '))
      const isWaiting = onProgress.mock.lastCall?.[0] === 'waiting for web to be healthy'
      if (isWaiting && ++state.waits === 10) await native.run('touch', '/srv/ready')
      if (answers.filter((one) => one === 'two').length > 40)
        await native.run('touch', '/srv/release')
    }
    expect((await applying).changes).toEqual(['service web: replaced'])
    expect(answers.filter((one, index) => one !== answers[index - 1])).toEqual(['one', 'two'])
    expect(await held).toBe('one')
  })

  it.for([1, 0])('keeps the old version if the new one exits with code %i', async (code) => {
    const before = await webs()
    await expect(engine.apply(shop(['sh', '-c', `exit ${code}`]), { open })).rejects.toThrow(
      `web: it has exited with code ${code}. Its old version keeps running`,
    )
    expect([await webs(), await curl('/')]).toEqual([before, 'two'])
  })

  it.skipIf(notLong)(`completes an update that was killed${notLong}`, async () => {
    const killed = new AbortController()
    const onProgress = (line: string) => line.startsWith('waiting for web') && killed.abort()
    const stuck = shop(serving('three', '/never'))
    await expect(engine.apply(stuck, { open, onProgress, signal: killed.signal })).rejects.toThrow()
    expect([(await webs()).length, await curl('/')]).toEqual([2, 'two'])
    await engine.apply(shop(serving('two', '/signals/ready')), { open })
    expect([(await webs()).length, await curl('/')]).toEqual([1, 'two'])
  })

  it.skipIf(notLong)(
    `serves again after a reboot, and names a stopped service${notLong}`,
    async () => {
      await native.reboot()
      await untilServed('two')
      await engine.stop([])
      await engine.start(['api'])
      await untilServed('The service is not running.\n')
    },
  )
})
