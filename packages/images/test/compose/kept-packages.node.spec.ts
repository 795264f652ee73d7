/** Tests the renewal of the cache, and machines without apt or with a derived distribution. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { systemPrefixOf } from '../../src/compose/compose-tree.ts'
import { createAptDownloads } from '../../src/guest/apt.ts'
import { openBuildContext } from '../../src/guest/build-context.ts'
import { openGuestCache } from '../../src/guest/cache.ts'
import {
  findNewestComposePackages,
  prepareAcmeScripts,
  prepareComposeProgram,
  prepareComposeTree,
} from '../../src/index.ts'

let root: string
let said: string[]
const at = (name: string): string => join(root, name)
const init = () => ({
  cacheFolder: at('cache'),
  searchPath: `${at('tools')}:/usr/bin:/bin`,
  onProgress: (line: string) => void said.push(line),
})

/** Fakes of Debian's tools, for a server whose packages have the version in the file `version`. */
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'kept-packages-'))
  said = []
  vi.stubEnv('DEBIAN_MIRROR', `file:${root}/debian`)
  const tools = {
    'apt-cache': '',
    'dpkg-deb': 'mkdir -p "$3/usr/share/acme.sh/dnsapi"; cp "$2" "$3/usr/share/acme.sh/acme.sh"',
    'apt-get': `case "$*" in *--version) exit ;; *update) echo lists >> ${at('log')} ;; esac
      version=$(cat ${at('version')}) || { echo 'E: no route to host' >&2; exit 100; }
      case "$*" in
        *--print-uris*) echo "'uri' acme_$version.deb 1 SHA256:00" ;;
        *download*acme.sh) echo package >> ${at('log')}; echo $version > acme_$version.deb ;;
        *download*) touch other.deb ;;
      esac`,
  }
  await mkdir(at('tools'))
  for (const [name, script] of Object.entries(tools))
    await writeFile(at(`tools/${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
})

afterEach(async () => {
  vi.unstubAllEnvs()
  await rm(root, { recursive: true })
})

async function backdate(days: number): Promise<void> {
  const then = new Date(Date.now() - days * 86_400_000)
  for (const name of await readdir(at('cache'))) await utimes(at(`cache/${name}`), then, then)
}

/** Returns the version that is prepared, and what was fetched for it. */
async function prepared(more: { readonly renew?: boolean } = {}): Promise<string> {
  await writeFile(at('log'), '')
  const { folder } = await prepareAcmeScripts({ ...init(), ...more })
  const texts = [join(folder, 'acme.sh'), at('log')].map((path) => readFile(path, 'utf8'))
  return (await Promise.all(texts)).join('').trim().replaceAll('\n', ' ')
}

it('renews a build after a week, and downloads only packages that have changed', async () => {
  await writeFile(at('version'), '1')
  expect(await prepared()).toBe('1 lists package')
  await backdate(8)
  expect(await prepared()).toBe('1 lists')
  await writeFile(at('version'), '2')
  expect(await prepared()).toBe('1')
  await backdate(6)
  expect(await prepared()).toBe('1')
  await backdate(400)
  expect(await prepared({ renew: false })).toBe('1')
  expect(await prepared()).toBe('2 lists package')
  expect(await prepared()).toBe('2')
})

it.each([
  ['debian/pool/main', []],
  ['debian-security/pool/updates/main', ['linux_2.deb']],
])('tells whether a file in %s is of the security archive', async (pool, expected) => {
  await writeFile(at('tools/apt-cache'), '#!/bin/sh\necho Depends: linux-image-6.12.1-cloud\n')
  await writeFile(at('tools/apt-get'), `#!/bin/sh\necho "'file:/${pool}/l' linux_2.deb 1 SHA256:0"`)
  const onSecurityFiles = vi.fn()
  await findNewestComposePackages({ ...init(), onSecurityFiles })
  expect(onSecurityFiles).toHaveBeenCalledExactlyOnceWith(expected)
})

it('names the newest packages of the system as its build would, from the lists alone', async () => {
  await writeFile(at('tools/apt-cache'), '#!/bin/sh\necho Depends: linux-image-6.12.1-cloud\n')
  await writeFile(at('version'), '1')
  const first = await findNewestComposePackages(init())
  await using build = await openBuildContext(init())
  const system = at(`cache/${systemPrefixOf(build)}${first}`)
  await mkdir(system)
  const renewed = await prepareComposeTree({ ...init(), renew: true })
  expect(renewed).toEqual({ treePath: join(system, 'tree') })
  await writeFile(at('version'), '2')
  expect(await findNewestComposePackages(init())).not.toBe(first)
  expect(await readFile(at('log'), 'utf8')).toBe('lists\n'.repeat(3))
})

it('uses an old system offline, says its age, and does not try again at once', async () => {
  await using build = await openBuildContext(init())
  const system = at(`cache/${systemPrefixOf(build)}old`)
  await mkdir(system)
  await backdate(400)
  const old = { treePath: join(system, 'tree') }
  expect(await prepareComposeTree(init())).toEqual(old)
  expect(said.at(-1)).toMatch(/^using the container engine .* from 400 days ago: .*no route/)
  said = []
  expect(await prepareComposeTree(init())).toEqual(old)
  expect(said).toEqual([])
  await backdate(400)
  await prepareComposeTree(init())
  expect(said.at(-1)).toContain('from 400 days ago')
  await expect(prepareComposeTree({ ...init(), renew: true })).rejects.toThrow(/no route/)
})

it('gives up on a server that accepts the connection and stays silent', async () => {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  await writeFile(at('apt.conf'), 'Acquire::http::Proxy::127.0.0.1 "DIRECT";\n')
  vi.stubEnv('APT_CONFIG', at('apt.conf'))
  const list = `deb http://127.0.0.1:${(server.address() as AddressInfo).port}/ trixie main\n`
  const impatient = { patienceMs: 300, sources: async () => list }
  await using apt = createAptDownloads(await openGuestCache(at('cache')), 'amd64', impatient)
  await expect(apt.uris(() => [['a']])).rejects.toThrow('no answer within 0.3 s')
})

it('says that Compose needs apt', async () => {
  await expect(prepareComposeProgram({ ...init(), searchPath: at('none') })).rejects.toThrow(
    /downloaded with apt, but apt-get is missing. To do: use a machine with Debian 12/,
  )
})

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0
it.skipIf(!canMount)("takes Ubuntu's kernel on Linux Mint (needs mount namespaces)", async () => {
  await writeFile(at('os-release'), 'ID=linuxmint\nID_LIKE="ubuntu debian"\n')
  const source = new URL('../../src/guest/build-context.ts', import.meta.url).href
  const program = `const { openBuildContext } = await import('${source}')
    console.log((await openBuildContext({ cacheFolder: process.argv[1] })).names.kernelMetaPackage)`
  const node = [process.execPath, '--conditions=@mycelium/source', '--eval', program, at('cache')]
  const script = 'mount --bind "$0" /etc/os-release && exec "$@"'
  const output = execFileSync('unshare', ['-rm', 'sh', '-c', script, at('os-release'), ...node])
  expect(output.toString()).toBe('linux-image-virtual\n')
})
