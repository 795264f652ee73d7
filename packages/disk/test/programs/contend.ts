/**
 * For each line of its input, tries to lock that directory and prints the result. An empty line
 * releases the lock.
 *
 * usage: contend.ts [MODULE]
 */
import { createInterface } from 'node:readline'
import type * as Lock from '../../src/folder-lock.ts'

const [module = '../../src/folder-lock.ts'] = process.argv.slice(2)
const { lockFolder } = (await import(module)) as typeof Lock
let release: (() => Promise<void>) | undefined
for await (const folder of createInterface({ input: process.stdin })) {
  await release?.()
  release = folder === '' ? undefined : await lockFolder(folder, 'mycelium-disk-test')
  process.stdout.write(release === undefined ? 'unlocked\n' : 'locked\n')
}
