import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { directoriesOf } from '../../src/services/directories.ts'
import { KNOWN_DIRECTORIES_MAX, KnownDirectories } from '../../src/host/known-directories.ts'
import { createTestNetwork } from '../../src/testing.ts'

const PURPOSE = 'a toy'
const REFUSED = /another machine may not choose .*allowedDirectories/

/** Starts a node that allows `open` in a new directory, and nothing else there. */
async function start() {
  const home = mkdtempSync(join(tmpdir(), 'directories-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, 'open'))
  const settings = { allowedDirectories: [join(home, 'open')] }
  const network = await createTestNetwork({}, { components: [], settings })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const node = network.nodes[0]!
  const contextOf = () => node.contextWith([])
  let context = await contextOf()
  const check = (path: string, { purpose = PURPOSE, hasMarker = async () => false } = {}) =>
    directoriesOf(context).check({ path, purpose, hasMarker }, {})
  const restart = async (): Promise<void> => {
    await node.kill()
    await node.start()
    context = await contextOf()
  }
  return {
    home,
    node,
    check,
    restart,
    data: context.paths.dataFolder,
    logger: context.logger,
    directories: directoriesOf(context),
  }
}

const MARKED = { hasMarker: async (): Promise<boolean> => true }

it('accepts what is below /mnt, hosted or the setting, and audits each once', async () => {
  const { home, data, node, check } = await start()
  const paths = [`/mnt/${basename(home)}`, join(data, 'hosted/one'), join(home, 'open/new/one')]
  for (const path of [...paths, ...paths]) await check(path)
  expect(node.audit).toMatchObject(
    paths.map((path) => ({ event: 'directory:accepted', detail: { path, purpose: PURPOSE } })),
  )
})

it('refuses any other in the same words, whatever it holds, and audits that once', async () => {
  const { home, node, check } = await start()
  const path = join(home, 'opener')
  const refusal = (init = {}) => check(path, init).catch((error: Error) => error.message)
  const ofMissing = await refusal()
  expect(ofMissing).toMatch(REFUSED)
  mkdirSync(path)
  expect(await refusal()).toBe(ofMissing)
  writeFileSync(join(path, 'config'), '')
  expect(await refusal({ hasMarker: () => Promise.reject(new Error('EACCES')) })).toBe(ofMissing)
  expect(node.audit).toEqual([{ event: 'directory:refused', detail: { path, purpose: PURPOSE } }])
})

it('refuses paths that leave an open directory by dots or by a symbolic link', async () => {
  const { home, check } = await start()
  symlinkSync(home, join(home, 'open/link'))
  symlinkSync(join(home, 'missing'), join(home, 'open/dangling'))
  for (const rest of ['../other', 'link/other', 'link/../other', 'dangling', 'a\0b'])
    await expect(check(`${home}/open/${rest}`)).rejects.toThrow(REFUSED)
  await expect(check('open')).rejects.toThrow(REFUSED)
})

it("refuses the node's own files, also through a link in an open directory", async () => {
  const { home, data, check } = await start()
  symlinkSync(data, join(home, 'open/data'))
  for (const path of [data, join(data, 'identity'), join(home, 'open/data/releases')])
    await expect(check(path)).rejects.toThrow("the node's own directories")
})

it('keeps its own choice and a marked directory after a restart, for one purpose', async () => {
  const { home, directories, check, restart } = await start()
  const [chosen, marked] = [join(home, 'chosen'), join(home, 'marked')]
  await directories.choose({ path: chosen, purpose: PURPOSE }, {})
  await check(marked, MARKED)
  await restart()
  for (const path of [chosen, marked]) {
    await check(path)
    await expect(check(path, { purpose: 'another toy' })).rejects.toThrow(REFUSED)
  }
})

it('does not follow a link that has replaced a directory which it had accepted', async () => {
  const { home, check } = await start()
  await check(join(home, 'share/git'), MARKED)
  symlinkSync(join(home, 'private'), join(home, 'share'))
  await expect(check(join(home, 'share/git'))).rejects.toThrow(REFUSED)
})

it('replaces a damaged list of directories, and keeps only the newest', async () => {
  const { home, logger } = await start()
  const useOf = (index: number) => ({ path: `/${index}`, purpose: PURPOSE })
  const file = join(home, 'directories.json')
  writeFileSync(file, '[{')
  expect(await new KnownDirectories(logger, home).has(useOf(0))).toBe(false)
  const all = Array.from({ length: KNOWN_DIRECTORIES_MAX }, (_, index) => useOf(index))
  writeFileSync(file, JSON.stringify(all))
  const known = new KnownDirectories(logger, home)
  await known.add(useOf(KNOWN_DIRECTORIES_MAX))
  expect([await known.has(useOf(0)), await known.has(useOf(1))]).toEqual([false, true])
})
