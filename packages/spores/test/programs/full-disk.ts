/**
 * Runs a store whose first member has a small disk, fills that disk and frees it again. It prints
 * what it saw, as JSON. It must run in a mount namespace of its own.
 *
 * usage: full-disk.ts DIRECTORY ADDRESS...
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { openStore, type Store } from '../../src/index.ts'

const [root = '', ...members] = process.argv.slice(2)
const secret = '3f9c1d7a5be2480c96d1e7b3a4c85f02'
const [small, filler] = [join(root, '0'), join(root, '0', 'filler')]
const open = (index: number): Promise<Store> =>
  openStore({ directory: join(root, `${index}`), listen: members[index] ?? '', members, secret })
const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code

function fill(): void {
  try {
    for (;;) appendFileSync(filler, Buffer.alloc(2 ** 20))
  } catch (error) {
    if (codeOf(error) !== 'ENOSPC') throw error
  }
}

mkdirSync(small)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=96m', 'none', small])
fill()
const refused = await open(0).catch(codeOf)
rmSync(filler)

const stores = await Promise.all(members.map((_, index) => open(index)))
const [first] = stores as [Store]
await first.ready({ voters: members.length })
fill()
let acknowledged = -1
const failed = new AbortController()
const writing = (async (): Promise<void> => {
  for (let count = 0; ; count++) {
    await first.put('key', `${count}`.padEnd(2 ** 19), { signal: failed.signal })
    acknowledged = count
  }
})().catch(() => {}) // The write that meets the full disk fails or is aborted.
while (first.status().phase !== 'failed') await setTimeout(20)
failed.abort()
await writing
const failure = codeOf(first.status().error)
for (const other of stores.slice(1)) {
  while (!other.status().message.includes('tolerates 0 more')) await setTimeout(20)
}
const backup = await first.backup(join(root, 'backup')).catch(codeOf)
const read = await first.get('key').then(() => 'answered', String)

rmSync(filler)
while (first.status().phase !== 'member') await setTimeout(20)
await first.ready({ voters: members.length })
// Of three members, the two that are left must now include the one that had failed.
await stores[1]?.close()
await first.ready()
const isKept = Number(await first.get('key')) >= acknowledged && acknowledged >= 0
await first.put('key', 'again')
process.stdout.write(
  JSON.stringify({ refused, failure, backup, read, isKept, last: await first.get('key') }),
)
await Promise.all(stores.map((store) => store.close()))
