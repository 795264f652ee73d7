/** Tests pulls against Debian's docker-registry, which each test starts on loopback. */
import { execFileSync, spawn } from 'node:child_process'
import { sign, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer, globalAgent } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Blobs, forMachine, type Part } from '../archive-kit.ts'
import { newFolder, SHOP, SHOP_FILES } from '../container-kit.ts'
import { lacking } from '../lacking.ts'
import { BASIC, LOGIN, pulled, serve } from './pull-kit.ts'

/** An htpasswd file with the bcrypt hash of {@link LOGIN}. */
const USERS = 'ada:$2b$04$abcdefghijklmnopqrstuuCYhJMbRE.2T7zAkyFOoPoWJul1rwtb2\n'
const WRONG = { login: { ...LOGIN, password: 'wrong' } }

/** Starts a registry, and returns its host and port. */
async function startRegistry(
  home: string,
  { auth, tls }: { auth?: object; tls?: object } = {},
): Promise<string> {
  const storage = { filesystem: { rootdirectory: join(home, 'storage') } }
  const config = { version: '0.1', storage, auth, http: { addr: '127.0.0.1:0', tls } }
  await writeFile(join(home, 'config.yml'), JSON.stringify(config))
  const child = spawn('setpriv', ['--pdeathsig=KILL', 'docker-registry', 'serve', 'config.yml'], {
    cwd: home,
    // Version 3 and later would otherwise send traces.
    env: { PATH: process.env['PATH'], OTEL_TRACES_EXPORTER: 'none' },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await closed
  })
  return await new Promise((resolve, reject) => {
    const lines: string[] = []
    createInterface(child.stderr)
      .on('line', (line) => {
        lines.push(line)
        const host = /listening on (127\.0\.0\.1:\d+)/.exec(line)?.[1]
        if (host !== undefined) resolve(host)
      })
      .on('close', () => {
        reject(new Error(lines.join('\n')))
      })
  })
}

const blobs = new Blobs()
const shop = blobs.image(SHOP)
const foreign = blobs.image({ ...SHOP, layers: [[]], architecture: 's390x' })
const index = blobs.document('index', {
  manifests: [forMachine(foreign.manifest, 's390x'), forMachine(shop.manifest)],
})

function inDockersType(type: string, fields: object): Part {
  const mediaType = `application/vnd.docker.distribution.${type}.v2+json`
  return { ...blobs.document('manifest', { mediaType, ...fields }), mediaType }
}
const docker = inDockersType('manifest', { config: shop.config, layers: shop.layers })
const list = inDockersType('manifest.list', { manifests: [forMachine(docker)] })
const TAGS = { one: shop.manifest, foreign: foreign.manifest, latest: index, docker, list }

/** Starts a public registry that has `team/shop`. Other registries in the same `home` share it. */
async function filledRegistry(): Promise<{ readonly home: string; readonly name: string }> {
  const home = await newFolder()
  const host = await startRegistry(home)
  const base = `http://${host}/v2/team/shop`
  const put = async (url: string, part: Part, type: string): Promise<void> => {
    const answer = await fetch(url, {
      method: 'PUT',
      body: blobs.get(part),
      headers: { 'content-type': type },
    })
    expect(answer.status, await answer.text()).toBe(201)
  }
  const parts = [shop, foreign].flatMap(({ config, layers }) => [config, ...layers])
  await Promise.all(
    parts.map(async (part) => {
      const { headers } = await fetch(`${base}/blobs/uploads/`, { method: 'POST' })
      await put(
        `${headers.get('location')}&digest=${part.digest}`,
        part,
        'application/octet-stream',
      )
    }),
  )
  for (const [tag, part] of Object.entries(TAGS))
    await put(`${base}/manifests/${tag}`, part, part.mediaType)
  return { home, name: `${host}/team/shop` }
}

interface Keys {
  readonly key: Buffer
  readonly cert: Buffer
}

async function makeKeys(cwd: string): Promise<Keys> {
  const args = [
    ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
    ...['-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1'],
  ]
  execFileSync('openssl', [...args, '-keyout', 'key', '-out', 'cert'], { cwd, stdio: 'pipe' })
  return { key: await readFile(join(cwd, 'key')), cert: await readFile(join(cwd, 'cert')) }
}

/** Issues a token for exactly the requested scope. */
function tokenFor(asked: URLSearchParams, { key, cert }: Keys): string {
  const [type, name, ...actions] = asked.get('scope')?.split(':') ?? []
  const exp = Math.floor(Date.now() / 1_000) + 3_600
  const signed = [
    { typ: 'JWT', alg: 'ES256', x5c: [new X509Certificate(cert).raw.toString('base64')] },
    { iss: 'test', aud: asked.get('service'), exp, access: [{ type, name, actions }] },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' })
  return `${signed}.${signature.toString('base64url')}`
}

const noRegistry = lacking('docker-registry', 'openssl')
describe.skipIf(noRegistry !== '')(`a registry${noRegistry}`, () => {
  test("serves this machine's image by tag or digest, in OCI and Docker formats", async () => {
    const { name } = await filledRegistry()
    for (const version of ['', ':one', ':docker', ':list', `@${index.digest}`]) {
      expect(await pulled(`${name}${version}`)).toEqual(SHOP_FILES)
    }
    await expect(pulled(`${name}:foreign`)).rejects.toThrow(/:foreign is refused: .*linux\/s390x/)
    await expect(pulled(`${name}:none`)).rejects.toThrow(/does not have it .*manifest unknown/)
  })

  test('works with basic authentication', async () => {
    const { home } = await filledRegistry()
    await writeFile(join(home, 'users'), USERS)
    const auth = { htpasswd: { realm: 'test', path: 'users' } }
    const name = `${await startRegistry(home, { auth })}/team/shop`
    await expect(pulled(name)).rejects.toThrow('requires credentials')
    await expect(pulled(name, WRONG)).rejects.toThrow('refuses the credentials')
    expect(await pulled(name, { login: LOGIN })).toEqual(SHOP_FILES)
  })

  test('works with TLS and token authentication', async () => {
    const { home } = await filledRegistry()
    const keys = await makeKeys(home)
    const tokens = await serve((request, response) => {
      void text(request).then((form) => {
        const asked = new URLSearchParams(form || request.url?.split('?')[1])
        const isKnown =
          request.headers.authorization === BASIC || asked.get('refresh_token') === 'r'
        if (isKnown) response.end(JSON.stringify({ token: tokenFor(asked, keys) }))
        else response.writeHead(401).end()
      })
    }, createServer(keys))
    const nameAt = async (realm: string): Promise<string> => {
      const auth = { token: { realm, service: 'shops', issuer: 'test', rootcertbundle: 'cert' } }
      const tls = { certificate: 'cert', key: 'key' }
      return `${await startRegistry(home, { auth, tls })}/team/shop`
    }
    const name = await nameAt(`https://${tokens}/token`)
    await expect(pulled(name)).rejects.toThrow(/not trusted: .*NODE_EXTRA_CA_CERTS/)
    globalAgent.options.ca = keys.cert
    onTestFinished(() => void delete globalAgent.options.ca)
    await expect(pulled(name, WRONG)).rejects.toMatchObject({ problem: 'login' })
    expect(await pulled(name, { login: LOGIN })).toEqual(SHOP_FILES)
    expect(await pulled(name, { login: { identityToken: 'r' } })).toEqual(SHOP_FILES)
    const careless = await nameAt(`http://${tokens}/token`)
    await expect(pulled(careless, { login: LOGIN })).rejects.toThrow('an address without HTTPS')
  })
})
