import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Paths, resolvePaths } from '@mycelium/component'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { runCommand } from '../../packages/node/src/cli/run-command.ts'

let folder: string
let paths: Paths

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'rotation-'))
  const dataDir = join(folder, 'data')
  paths = resolvePaths({ isRoot: false, environment: {}, dataDir, configDir: folder })
})

afterEach(() => {
  rmSync(folder, { recursive: true })
})

it('after key rotation a node keeps its membership and a valid audit log', async () => {
  const { node } = await runCommand('init', { name: 'garden' }, { paths })
  const ids = [node]
  for (let turn = 0; turn < 2; turn++) {
    const rotated = await runCommand('identity.rotate', { what: 'node-key' }, { paths })
    expect(rotated.node).toBe(ids.at(-1))
    const now = await runCommand('identity.show', {}, { paths })
    expect(now).toMatchObject({ node: rotated.nextNode, networkName: 'garden', isAuthority: true })
    ids.push(now.node)
    expect(await runCommand('audit.verify', {}, { paths })).toMatchObject({ ok: true })
  }
  expect(new Set(ids).size).toBe(3)
  const { entries } = await runCommand('audit.show', {}, { paths })
  expect(entries.filter(({ event }) => event === 'audit:key')).toHaveLength(2)
})
