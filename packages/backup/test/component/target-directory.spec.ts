import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createTestNetwork } from '@mycelium/component/testing'
import { expect, it, onTestFinished } from 'vitest'
import { chooseTarget, openTarget } from '../../src/component/target-directory.ts'
import { createRepository, openRepository } from '../../src/repository.ts'

const INIT = { passphrase: 'made-up' }

async function start() {
  const url = mkdtempSync(join(tmpdir(), 'target-'))
  onTestFinished(() => rmSync(url, { recursive: true }))
  const network = await createTestNetwork({}, { components: [] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const context = await network.nodes[0]!.contextWith([])
  const open = () => openTarget(context, { url, open: () => openRepository(url, INIT) }, {})
  return { url, context, open }
}

it('accepts the directory of another machine only if the repository is there', async () => {
  const { url, open } = await start()
  await expect(open()).rejects.toThrow('allowedDirectories')
  writeFileSync(join(url, 'config'), 'of another program')
  await expect(open()).rejects.toThrow('allowedDirectories')
  rmSync(join(url, 'config'))
  await (await createRepository(url, INIT))[Symbol.asyncDispose]()
  await using repository = await open()
  expect(repository.url).toContain(url)
}, 60_000)

it('says what is wrong with a directory that this node has chosen', async () => {
  const { url, context, open } = await start()
  await chooseTarget(context, url, {})
  await expect(open()).rejects.toMatchObject({ code: 'ERR_BACKUP_NOT_FOUND' })
})
