/** Finds out whether a project is an app store's template, and stages what that store would add. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { advise } from '@mycelium/interface/errors'
import { readCasaOs } from '../core/read/dialects/casaos.ts'
import { readCoolify } from '../core/read/dialects/coolify.ts'
import {
  type Dialect,
  type ReadDialect,
  type Template,
  TemplateVariables,
} from '../core/read/dialects/dialect.ts'
import { readDokploy } from '../core/read/dialects/dokploy.ts'
import { readRuntipi } from '../core/read/dialects/runtipi.ts'
import { readUmbrel } from '../core/read/dialects/umbrel.ts'
import { remarksOn } from '../core/model/outline.ts'
import { assignmentsIn } from '../core/model/variables.ts'
import { reasonOf } from './project-folder.ts'
import { type Stage, TEXT_BYTES_MAX } from './stage.ts'

/** Coolify comes last, because files of the other stores also use its variables. */
const DIALECTS: readonly ReadDialect[] = [
  readUmbrel,
  readRuntipi,
  readCasaOs,
  readDokploy,
  readCoolify,
]

export interface StoreTemplate {
  /** Empty for an ordinary Compose file. */
  readonly dialect: Dialect
  readonly variables: TemplateVariables
}

/**
 * @param first - the text of the first Compose file. If it is `isInline`, the files in the project
 * directory do not belong to it.
 */
export async function readStoreTemplate(
  stage: Stage,
  first: { readonly text: string; readonly isInline: boolean },
): Promise<StoreTemplate> {
  const { folder, outline, findings, environment } = stage
  const given = [...assignmentsIn(outline, '.env'), ...Object.entries(environment)]
  const variables = new TemplateVariables(new Map(given))
  const inside = <T>(path: string, read: (whole: string) => T): T | undefined => {
    const whole = join(folder, path)
    if (first.isInline || !stage.has(whole) || stage.inside(path) === undefined) return undefined
    try {
      return read(whole)
    } catch (error) {
      remarksOn({ file: path }, findings).warn(`is not read: ${reasonOf(error)}`)
      return undefined
    }
  }
  const template: Template = {
    ...{ outline, file: stage.firstFile, text: first.text, variables },
    readText: (path) => inside(path, readSmallFile),
    list: (path) => inside(path, (whole) => readdirSync(whole)) ?? [],
    on: (spot) => remarksOn(spot, findings),
  }
  const dialect =
    DIALECTS.reduce<Dialect | undefined>((found, read) => found ?? read(template), undefined) ?? {}
  if (variables.isTooLarge) {
    const message = advise("the template's variables are too large", 'mount long values as files')
    stage.refuse({ file: stage.firstFile }, message)
  }
  // Compose would only add complaints about what the dialect could not fill in.
  if (dialect.additions) stage.check()
  for (const [name, text] of Object.entries(dialect.envFiles ?? {}))
    if (!stage.has(join(folder, name))) await stage.write(join(folder, name), text)
  return { dialect, variables }
}

function readSmallFile(path: string): string {
  const found = statSync(path)
  if (!found.isFile()) throw new Error('it is not a regular file')
  if (found.size > TEXT_BYTES_MAX) throw new Error(`it has more than ${TEXT_BYTES_MAX} bytes`)
  return new TextDecoder().decode(readFileSync(path)).replaceAll('\r\n', '\n')
}
