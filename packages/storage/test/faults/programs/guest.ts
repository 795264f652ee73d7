/**
 * Runs in a mounted file system. It checks the steps that were durable before, then makes more
 * until it is killed. It prints the last step that it found, then each that becomes durable.
 */
import assert from 'node:assert/strict'
import {
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout } from 'node:timers/promises'

/** The number of steps whose data is kept, which is what the file system has room for. */
const KEPT = 1_000
/** Steps are paced, so that a trial ends before the data that it may have lost is removed. */
const PACE_MS = 20

interface Store {
  get(step: number): Uint8Array | undefined
  /** The step is durable when this returns. */
  put(step: number): void
}

const contentOf = (step: number): Buffer =>
  Buffer.alloc(100 + ((step * 7_919) % 16_000), `step ${step} `)

function openFiles(): Store {
  const folder = openSync('.', 'r')
  return {
    get: (step) => (existsSync(`${step}`) ? readFileSync(`${step}`) : undefined),
    put(step) {
      writeFileSync('new', contentOf(step), { flush: true })
      renameSync('new', `${step}`)
      rmSync(`${step - KEPT}`, { force: true })
      fsyncSync(folder)
    },
  }
}

function openDatabase(): Store {
  const database = new DatabaseSync('database')
  database.exec(`
    PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = 16;
    CREATE TABLE IF NOT EXISTS steps (step INTEGER UNIQUE, content BLOB)`)
  assert.equal(database.prepare('PRAGMA integrity_check').get()?.['integrity_check'], 'ok')
  const select = database.prepare('SELECT content FROM steps WHERE step = ?')
  return {
    get: (step) => select.get(step)?.['content'] as Uint8Array | undefined,
    put(step) {
      database.exec('BEGIN')
      database.prepare('REPLACE INTO steps VALUES (?, ?)').run(step, contentOf(step))
      database.prepare('DELETE FROM steps WHERE step = ?').run(step - KEPT)
      database.exec('COMMIT')
    },
  }
}

const [folder = '', durable, ...workloads] = process.argv.slice(2)
process.chdir(folder)
const stores = workloads.map((name) => (name === 'sqlite' ? openDatabase() : openFiles()))

function isThere(step: number): boolean {
  return stores.every((store, at) => {
    const found = store.get(step)
    assert(found !== undefined || step > Number(durable), `${workloads[at]} has lost step ${step}`)
    assert(!found || contentOf(step).equals(found), `${workloads[at]} has spoilt step ${step}`)
    return found !== undefined
  })
}

let last = Number(durable)
while (isThere(last + 1)) last++
for (let step = Math.max(1, last + 2 - KEPT); step <= last; step++) assert(isThere(step))
for (; ; last++) {
  writeSync(1, `${last}\n`)
  await setTimeout(PACE_MS)
  for (const store of stores) store.put(last + 1)
}
