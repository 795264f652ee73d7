/** Tests that temporary copies of a project's files are removed, even after a kill. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import {
  makeCopiesFolder,
  OWNED_MS_MAX,
  OWNERLESS_MS_MAX,
} from '../../src/component/cli/deploy/copies.ts'
import { readProject } from '../../src/index.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'copies-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Runs a module in a process group of its own, and kills the group when it has printed. */
async function killAfter(source: string, code: string): Promise<void> {
  const url = new URL(`../../src/${source}`, import.meta.url)
  const script = `const module = await import('${url.href}'); ${code}
    console.log('ready'); process.stdin.resume()`
  const args = ['--conditions=@mycelium/source', '--input-type=module', '-e', script]
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(child, 'exit')
  await Promise.race([once(child.stdout, 'data'), ended])
  process.kill(-child.pid!, 'SIGKILL')
  await ended
}

it("temporary copies are deleted before the project's files are read", async () => {
  const path = temporaryFolder()
  writeFileSync(join(path, '.env'), 'DB_PASSWORD=given')
  // The copies are in a mounted directory, so any that were left would be uploaded.
  writeFileSync(join(path, 'compose.yaml'), 'services: {web: {image: web, volumes: [./c:/c]}}')
  mkdirSync(join(path, 'c'))
  let made = path
  const makeFolder = (): Promise<string> => Promise.resolve((made = mkdtempSync(join(path, 'c/'))))
  const { source } = await readProject({ path, makeFolder })
  expect(source.files.map((file) => file.path)).toEqual(['c'])
  expect(existsSync(made)).toBe(false)
})

it("a command's temporary copies are deleted when it is killed", async () => {
  const folder = temporaryFolder()
  writeFileSync(join(folder, '.env'), 'DB_PASSWORD=given')
  await killAfter(
    'read/private-folder.ts',
    `await module.makePrivateFolder(async () => '${folder}')`,
  )
  await vi.waitFor(() => expect(existsSync(folder)).toBe(false), { timeout: 100_000 })
})

it('the next command removes leftover copies, but none that are in use', async () => {
  const parent = temporaryFolder()
  const age = (path: string, ms: number): string => {
    mkdirSync(path, { recursive: true })
    utimesSync(path, new Date(), new Date(Date.now() - ms))
    return path
  }
  const inUse = age(await makeCopiesFolder(parent), 2 * OWNERLESS_MS_MAX)
  const ofUnknownOwner = await makeCopiesFolder(parent)
  await killAfter('component/cli/deploy/copies.ts', `await module.makeCopiesFolder('${parent}')`)
  expect(readdirSync(parent)).toHaveLength(3)
  age(ofUnknownOwner, OWNED_MS_MAX + 1_000)
  age(join(parent, 'mycelium-compose-of-an-older-release'), OWNERLESS_MS_MAX + 1_000)
  const kept = [
    inUse,
    age(join(parent, 'mycelium-compose-just-made'), -OWNED_MS_MAX),
    age(join(parent, 'other'), 2 * OWNED_MS_MAX),
    await makeCopiesFolder(parent),
  ]
  expect(readdirSync(parent).sort()).toEqual(kept.map((path) => basename(path)).sort())
})
