/** Writes projects into temporary directories, and reads them. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { findingLine } from '../../src/core/model/outline.ts'
import type { ReadProjectInit } from '../../src/read/read-init.ts'
import { type ReadProject, readProject } from '../../src/read/read-project.ts'

export type Files = Readonly<Record<string, string>>

/** Returns a new directory `shop`. A path that ends in a slash is an empty directory. */
export function folderWith(files: Files): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'project-')))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [name, content] of Object.entries(files)) {
    const path = join(root, 'shop', name)
    mkdirSync(name.endsWith('/') ? path : dirname(path), { recursive: true })
    if (!name.endsWith('/')) writeFileSync(path, content.replaceAll('ROOT/', `${root}/`))
  }
  return join(root, 'shop')
}

export interface Read extends ReadProject {
  readonly warnings: readonly string[]
  /** Each published port, as `SERVICE PUBLISHED:TARGET`. */
  readonly ports: readonly string[]
  readonly textOf: (path: string) => Promise<string | undefined>
}

export async function read(
  project: Files | string,
  init: Partial<ReadProjectInit> = {},
): Promise<Read> {
  const path = typeof project === 'string' ? project : folderWith(project)
  const { source, findings, open } = await readProject({ path, ...init })
  return {
    ...{ source, findings, open, warnings: findings.map(findingLine) },
    ports: Object.entries(source.model.services).flatMap(([name, { ports = [] }]) =>
      ports.map(({ published, target }) => `${name} ${published}:${target}`),
    ),
    async textOf(wanted) {
      const file = source.files.find((one) => one.path === wanted)
      return file?.kind === 'file' ? await text(open(file)) : undefined
    },
  }
}
