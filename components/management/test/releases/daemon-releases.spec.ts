import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Release } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { expect, it } from 'vitest'
import { DaemonReleases } from '../../src/releases/daemon-releases.ts'
import { createFolder } from '../component/management-kit.ts'

/** The later formats by major version. The installed program is 1. */
const LATER = { 1: { log: 2 }, 2: { log: 3, index: 1 }, 3: { log: 4, index: 1, marks: 1 } }
type Major = keyof typeof LATER

const releaseOf = (major: Major): Release => ({
  id: `${major}`.repeat(64),
  version: `${major}.0.0`,
})

function putProgram(folder: string, major: Major): void {
  mkdirSync(join(folder, 'dist'), { recursive: true })
  writeFileSync(join(folder, 'dist/bin.js'), '')
  const manifest = { version: releaseOf(major).version, laterFormats: LATER[major] }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
}

/** Opens a machine that runs the last of these slots, or else its installed program. */
async function open(...slots: readonly Major[]) {
  const folder = await createFolder()
  const [paths, installed] = [pathsOf({ dataDir: folder }), join(folder, 'installed')]
  const slotOf = (major: Major): string => join(folder, 'releases', releaseOf(major).id)
  putProgram(installed, 1)
  for (const major of slots) putProgram(slotOf(major), major)
  const release = slots.map(releaseOf).at(-1)
  const script = join(installed, 'dist/bin.js')
  const program = {
    launch: { installed: { node: process.execPath, script, version: '1.0.0' }, release },
    packageUrl: pathToFileURL(`${installed}/`),
    trustedKeysOf: async () => ({ keys: [], needed: 1 }),
  }
  const warnings: string[] = []
  const logger = { log: (_: string, message: string) => void warnings.push(message) }
  const version = release?.version ?? '1.0.0'
  const releases = new DaemonReleases({ logger, program }, { paths, version })
  return { releases, installed, slotOf, warnings }
}

it('an installed program keeps its formats, also when a newer package replaces it', async () => {
  const { releases, installed } = await open()
  expect(releases.lastingFormats()).toEqual(LATER[1])
  putProgram(installed, 2)
  mkdirSync(releases.folder)
  await releases.raiseFloor('1.0.0')
  expect(releases.lastingFormats()).toEqual(LATER[1])
})

it('the formats of a release last only from the finish of its upgrade', async () => {
  const { releases } = await open(2, 3)
  expect(releases.lastingFormats()).toEqual(LATER[1])
  await releases.raiseFloor('2.0.0')
  expect(releases.lastingFormats()).toEqual(LATER[2])
  await releases.raiseFloor('3.0.0')
  expect(releases.lastingFormats()).toEqual(LATER[3])
})

it('a machine that has missed the former release promises what is installed', async () => {
  const { releases } = await open(3)
  await releases.raiseFloor('2.0.0')
  expect(releases.lastingFormats()).toEqual(LATER[1])
})

it('a machine promises nothing while it cannot read the former release', async () => {
  const { releases, slotOf, warnings } = await open(2, 3)
  writeFileSync(join(slotOf(2), 'package.json'), '{')
  await releases.raiseFloor('2.0.0')
  expect([releases.lastingFormats(), releases.lastingFormats()]).toEqual([{}, {}])
  expect(warnings).toEqual(['failed to read the formats of a release'])
  putProgram(slotOf(2), 2)
  expect(releases.lastingFormats()).toEqual(LATER[2])
})
