import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type FileStore, openFileStore } from '@mycelium/places'
import { onTestFinished } from 'vitest'
import { createRepository, type Repository } from '../src/index.ts'
import { passphrase, watching } from './backup-kit.ts'
import { newFolder } from './folders.ts'

interface TestRepository {
  readonly folder: string
  readonly hooks: { before: (path: string) => unknown }
  readonly store: FileStore
  readonly repository: Repository
  /** Returns the paths of the matching files, largest first. */
  readonly files: (pattern: string) => string[]
}

/** Creates a repository. `hooks.before` runs ahead of each of its changes. */
export async function newRepository(): Promise<TestRepository> {
  const folder = newFolder()
  const hooks = { before: (_path: string): unknown => undefined }
  const store = watching(openFileStore(folder), (path) => hooks.before(path))
  const repository = await createRepository(store, { passphrase })
  onTestFinished(async () => await repository[Symbol.asyncDispose]())
  const files = (pattern: string): string[] =>
    globSync(join(folder, pattern)).toSorted((a, b) => statSync(b).size - statSync(a).size)
  return { folder, hooks, store, repository, files }
}

export function flipBit(path = '', offset = 40): void {
  const bytes = readFileSync(path)
  bytes[offset]! ^= 1
  writeFileSync(path, bytes)
}
