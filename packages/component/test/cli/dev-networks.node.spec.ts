import { chownSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createDevFolder, findDevNetworks, hasForeignNetwork } from '../../src/cli/dev-networks.ts'
import { socketIn } from '../../src/machine/paths.ts'

let parent: string

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  vi.stubEnv('TMPDIR', parent)
})

afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(parent, { recursive: true })
})

/** Listens on the socket of a data directory, as a daemon does. */
async function answer(dataFolder: string): Promise<void> {
  const server = createServer().listen(socketIn(dataFolder))
  onTestFinished(() => void server.close())
  await once(server, 'listening')
}

describe('dev networks are found', () => {
  it('while they run, wherever their data is', async () => {
    await using one = await createDevFolder()
    expect(await findDevNetworks()).toEqual([])
    await answer(one.dataFolder)
    expect(await findDevNetworks()).toEqual([one.dataFolder])

    const kept = join(parent, 'kept')
    mkdirSync(kept)
    const other = await createDevFolder(kept)
    await answer(kept)
    expect(await findDevNetworks()).toEqual([kept, one.dataFolder].toSorted())
    await other[Symbol.asyncDispose]()
    expect(existsSync(kept)).toBe(true)
    expect(await findDevNetworks()).toEqual([one.dataFolder])
    expect(await hasForeignNetwork()).toBe(false)
  })

  it.runIf(process.getuid?.() === 0)('only by the user who owns them (needs root)', async () => {
    await using one = await createDevFolder()
    await answer(one.dataFolder)
    chownSync(one.dataFolder, 65_534, 65_534)
    expect([await findDevNetworks(), await hasForeignNetwork()]).toEqual([[], true])
  })
})
