import {
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { FOLDERS_MAX, openGuestCache, TEMPORARY_AGE_MAX_MS } from '../../src/guest/cache.ts'
import {
  type GuestImage,
  type GuestImageInit,
  prepareGuestImage as prepare,
  prepareRedisGuest,
} from '../../src/index.ts'

let folder: string
let tools: string
let cacheFolder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  tools = join(folder, 'tools')
  cacheFolder = join(folder, 'cache')
  await mkdir(tools)
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** Prepares a guest image without using a prebuilt load program. */
const prepareGuestImage = (init: GuestImageInit): Promise<GuestImage> =>
  prepare({ prebuildsFolder: join(folder, 'prebuilds'), ...init })

async function tool(name: string, script: string): Promise<void> {
  await writeFile(join(tools, name), `#!/bin/sh\necho "${name} $*" >> ${folder}/log\n${script}\n`)
  await chmod(join(tools, name), 0o755)
}

async function log(): Promise<string[]> {
  return (await readFile(join(folder, 'log'), 'utf8')).trim().split('\n')
}

/**
 * A fake apt-get. It treats the arguments after `download` as package names and ignores earlier
 * options. Package lists that the user fetched are recognized by their option.
 */
const APT_GET = `case "$*" in *--version*|*update) exit ;; esac
  case "$*" in *--print-uris*) echo "'uri' one.deb 12345678 SHA256:00"; exit ;; esac
  while [ "$1" != download ]; do shift; done; shift
  for one; do touch "$one.deb"; done`
/** Returns a fake apt-get that fails to download `name`. */
const aptGetWithout = (name: string): string =>
  `case "$*" in *download*${name}*) echo "E: 404" >&2; exit 100 ;; esac; ${APT_GET}`

/** A fake compiler, whose output is the name of the source file. */
const COMPILER = 'while [ "$1" != -o ]; do shift; done; echo "from ${3##*/}" > "$2"'

/** Installs fakes of Debian's tools, which produce small files. */
async function fakeTools(): Promise<string> {
  await tool('dpkg', 'echo amd64')
  await tool('apt-cache', 'echo "Depends: linux-image-6.1.0-9-cloud-amd64 (= 1)"')
  await tool('apt-get', APT_GET)
  await tool('dpkg-deb', 'mkdir -p "$3/boot"; echo kernel > "$3/boot/vmlinuz-6.1.0-9"')
  await tool('cc', COMPILER)
  return [tools, '/usr/bin', '/bin'].join(delimiter)
}

test('builds a world-readable image once, and then uses the cache', async () => {
  const searchPath = await fakeTools()
  const progress: string[] = []
  const onProgress = (line: string): void => {
    progress.push(line)
  }
  const init = { architecture: 'x86_64', cacheFolder, searchPath, onProgress } as const
  const image = await prepareGuestImage(init)
  expect(progress).toEqual([
    'downloading for guests: linux-image-6.1.0-9-cloud-amd64, 12.3 MB',
    'compiling load.c',
    'compiling init.c',
  ])
  expect(image.kernelPackage).toBe('linux-image-6.1.0-9-cloud-amd64')
  expect(await readFile(image.kernelPath, 'utf8')).toBe('kernel\n')
  const initramfs = gunzipSync(await readFile(image.initrdPath)).toString()
  expect(initramfs).toContain('from init.c\n')
  expect(initramfs).toContain('from load.c\n')
  expect(initramfs).toContain('arg=/load\0')
  for (const path of [image.kernelPath, image.initrdPath]) {
    expect((await stat(path)).mode & 0o777).toBe(0o644)
  }
  expect((await stat(cacheFolder)).mode & 0o777).toBe(0o700)
  const calls = await log()
  expect(await prepareGuestImage(init)).toEqual(image)
  expect(await log()).toEqual(calls)
})

test('concurrent builds give one image and leave no temporary files', async () => {
  const searchPath = await fakeTools()
  const init = { architecture: 'x86_64', cacheFolder, searchPath } as const
  const images = await Promise.all([1, 2, 3].map(() => prepareGuestImage(init)))
  expect(new Set(images.map(({ initrdPath }) => initrdPath)).size).toBe(1)
  expect((await readdir(cacheFolder)).filter((name) => name.startsWith('temporary-'))).toEqual([])
})

test('falls back to the next kernel if the newest is gone from the server', async () => {
  const searchPath = await fakeTools()
  await tool('apt-cache', 'echo "Depends: linux-image-2-x"; echo "Depends: linux-image-1-x"')
  await tool('apt-get', aptGetWithout('-2-'))
  const image = await prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
  expect(image.kernelPackage).toBe('linux-image-1-x')
})

test('uses private package lists if apt-get update never ran', async () => {
  const searchPath = await fakeTools()
  const knows = 'case "$*" in *Dir::State::lists=*) echo "Depends: linux-image-1-x" ;; esac'
  await tool('apt-cache', knows)
  const image = await prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
  expect(image.kernelPackage).toBe('linux-image-1-x')
  const updates = (await log()).filter((line) => line.endsWith(' update'))
  expect(updates).toHaveLength(1)
  expect(updates[0]).toContain(`-o Dir::State::lists=${cacheFolder}/temporary-`)
})

test('fetches private package lists once per guest, and then removes them', async () => {
  const searchPath = await fakeTools()
  const knows = 'case "$*" in *Dir::State::lists=*) echo "Depends: linux-image-1-x" ;; esac'
  await tool('apt-cache', knows)
  const preparing = prepareRedisGuest({ architecture: 'x86_64', cacheFolder, searchPath })
  await expect(preparing).rejects.toThrow(/redis-server is in none of the packages/)
  expect((await log()).filter((line) => line.endsWith(' update'))).toHaveLength(1)
  expect((await readdir(cacheFolder)).filter((name) => name.startsWith('temporary-'))).toEqual([])
})

test("uses private package lists if the system's are outdated", async () => {
  const searchPath = await fakeTools()
  const old = 'case "$*" in *Dir::State::lists=*) n=2 ;; *) n=1 ;; esac'
  await tool('apt-cache', `${old}; echo "Depends: linux-image-$n-x"`)
  await tool('apt-get', aptGetWithout('-1-'))
  const image = await prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
  expect(image.kernelPackage).toBe('linux-image-2-x')
})

test('uses foreign package lists and a cross compiler for another arch', async ({ skip }) => {
  skip(process.arch !== 'x64', 'the compiler of an arm64 machine is the right one')
  const searchPath = await fakeTools()
  await tool('aarch64-linux-gnu-gcc', COMPILER)
  await tool('cc', 'exit 1')
  await prepareGuestImage({ architecture: 'aarch64', cacheFolder, searchPath })
  const calls = await log()
  expect(calls.find((line) => line.endsWith(' update'))).toContain('-o APT::Architecture=arm64')
  expect(calls.find((line) => line.startsWith('apt-cache'))).toMatch(
    /show linux-image-cloud-arm64$/,
  )
})

test.each([
  ['no apt', 'apt-get', undefined, /apt-get is missing/],
  ['no dpkg', 'dpkg', undefined, /dpkg is missing/],
  [
    'a kernel that apt does not know',
    'apt-cache',
    'exit 0',
    /apt does not know the kernel of linux-image-/,
  ],
  [
    'a server that does not answer',
    'apt-get',
    'case "$*" in *download*) echo "E: no route" >&2; exit 100 ;; esac',
    /cannot download .*no route/,
  ],
  [
    'an update that fails',
    'apt-get',
    'case "$*" in *--version*) ;; *) echo "E: no network" >&2; exit 100 ;; esac',
    /no network/,
  ],
  ['a broken package', 'dpkg-deb', 'echo bad archive >&2; exit 2', /dpkg-deb: bad archive/],
  ['a package without a kernel', 'dpkg-deb', 'mkdir -p "$3/boot"', /holds no kernel/],
  ['a program that does not compile', 'cc', 'echo no such header >&2; exit 1', /no such header/],
])('%s: one clear error, no leftovers', async (_name, name, script, message) => {
  await fakeTools()
  if (script === undefined) await rm(join(tools, name))
  else await tool(name, script)
  // Hide the system's tools, except for the few that the fakes need.
  const basic = join(folder, 'basic')
  await mkdir(basic)
  for (const one of ['sh', 'mkdir', 'touch']) {
    await writeFile(join(basic, one), `#!/bin/sh\nexec /usr/bin/${one} "$@"\n`)
    await chmod(join(basic, one), 0o755)
  }
  const searchPath = [tools, basic].join(delimiter)
  const preparing = prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
  await expect(preparing).rejects.toThrow(message)
  await expect(preparing).rejects.toMatchObject({ code: 'ERR_IMAGES_GUEST' })
  expect((await readdir(cacheFolder)).filter((one) => one.startsWith('temporary-'))).toEqual([])
})

test('a prebuilt load program needs no compiler, and changing it changes the image', async () => {
  const searchPath = await fakeTools()
  await tool('cc', 'exit 1')
  const prebuilds = join(folder, 'prebuilds', 'linux-x64')
  await mkdir(prebuilds, { recursive: true })
  const images = []
  for (const load of ['one load\n', 'another load\n']) {
    await writeFile(join(prebuilds, 'mycelium-init'), 'init')
    await writeFile(join(prebuilds, 'mycelium-load'), load)
    const image = await prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
    expect(gunzipSync(await readFile(image.initrdPath)).toString()).toContain(load)
    images.push(image.initrdPath)
  }
  expect(new Set(images).size).toBe(2)
  expect((await log()).filter((line) => line.startsWith('cc '))).toEqual([])
})

test('reports when the packages do not contain the program', async () => {
  const searchPath = await fakeTools()
  const preparing = prepareRedisGuest({ architecture: 'x86_64', cacheFolder, searchPath })
  await expect(preparing).rejects.toThrow(/\/usr\/bin\/redis-server is in none of the packages/)
  await tool('apt-cache', 'case "$*" in *depends*) ;; *) echo "Depends: linux-image-1-x" ;; esac')
  const unknown = prepareRedisGuest({ architecture: 'x86_64', cacheFolder, searchPath })
  await expect(unknown).rejects.toThrow(/apt does not know redis-server and its libraries/)
})

test('names the package to install if there is no compiler', async () => {
  await fakeTools()
  await rm(join(tools, 'cc'))
  await tool('mkdir', 'exec /bin/mkdir "$@"')
  await tool('touch', 'exec /usr/bin/touch "$@"')
  await expect(
    prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath: tools }),
  ).rejects.toMatchObject({
    code: 'ERR_IMAGES_NO_COMPILER',
    fix: 'sudo apt-get install gcc libc6-dev',
  })
})

test('removes stale temporary files, keeps recent ones, and limits cached images', async () => {
  const searchPath = await fakeTools()
  const old = new Date(Date.now() - TEMPORARY_AGE_MAX_MS - 60_000)
  for (const name of [
    'temporary-old',
    'temporary-new',
    ...[1, 2, 3, 4].map((one) => `guest-image-x86_64-${one}`),
  ]) {
    await mkdir(join(cacheFolder, name), { recursive: true })
    if (name !== 'temporary-new') await utimes(join(cacheFolder, name), old, old)
  }
  await prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath })
  const names = await readdir(cacheFolder)
  expect(names).toContain('temporary-new')
  expect(names).not.toContain('temporary-old')
  expect(names.filter((name) => name.startsWith('guest-image-'))).toHaveLength(FOLDERS_MAX)
})

test('opening the cache keeps a build that an unpacked archive has backdated', async () => {
  const cache = await openGuestCache(cacheFolder)
  const built = await cache.getOrBuild('package-1', async (empty) => {
    await writeFile(join(empty, 'file'), 'content')
    await utimes(empty, new Date(0), new Date(0))
    await openGuestCache(cacheFolder)
  })
  expect(await readFile(join(built, 'file'), 'utf8')).toBe('content')
  expect(await readdir(cacheFolder)).toEqual(['package-1'])
})

test('an abort rejects with its reason', async () => {
  const reason = new Error('enough')
  const signal = AbortSignal.abort(reason)
  const searchPath = await fakeTools()
  await expect(
    prepareGuestImage({ architecture: 'x86_64', cacheFolder, searchPath, signal }),
  ).rejects.toBe(reason)
})
