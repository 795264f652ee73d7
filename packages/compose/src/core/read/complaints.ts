/** Turns Compose's standard error into findings, and adds the line numbers that it omits. */
import { advise, type Advised } from '@mycelium/interface/errors'
import { blaming, type Gap, gapsIn, lacksPart } from './empty-variables.ts'
import { maskerOf } from './mask-secrets.ts'
import {
  type Remark,
  type Locate,
  locatorOf,
  type Outline,
  remarksOn,
  type Spot,
} from '../model/outline.ts'
import { remedyForUnset } from '../model/secret-names.ts'
import { firstByName, usesIn } from '../model/variables.ts'

export interface Complaints {
  /** The error output, with paths relative to the project directory. */
  readonly text: string
  readonly hasFailed: boolean
  readonly outline: Outline
  readonly environment: Readonly<Record<string, string>>
  /** The variables that were filled in for a template. */
  readonly values?: Readonly<Record<string, string>> | undefined
  /** The file to report if no more precise location is known. */
  readonly file: string
  /** Replaces the message for an env file or a label file that does not exist. */
  readonly explainMissing?: ((path: string) => Advised) | undefined
}

const LOGGED = /^time="[^"]*" level=\w+ msg="(.*)"$/
const MESSAGE_LENGTH_MAX = 400
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/required variable/, 'set it in .env'],
  [/invalid interpolation/, 'write $$ for a $'],
  [/undefined volume [^\s/]*\//, "write ./ before the path, since a volume's name has no slash"],
  [/undefined (?:volume|network|secret|config)/, 'declare it at the top level of the file'],
  [/project name/, 'give --name'],
  [/"app_proxy" has neither/, "it stands for Umbrel's proxy: remove it, and give the app ports"],
  [/property content/, 'save the content as the file that source names'],
  [/Additional property/, 'check its spelling and its indentation'],
  [
    /(?:environment|labels|args|sysctls) must be a/,
    'write each entry as "- NAME=value", or each as "NAME: value"',
  ],
  [/must be a (?:list|array)/, 'begin each entry with "- ", on a line of its own'],
  [/must be a mapping/, 'write each entry as "key: value", indented below this key'],
  [
    /must be an? (?:string|number|integer|boolean)/,
    'check its indentation, and put a text in quotes',
  ],
  [/depends on undefined service/, 'add that service, or enable its profile with --profile'],
  [/neither an image/, 'give it image or build'],
  [/env file .* not found/, 'create it; projects often have an example beside it'],
]

/** Errors that name no place, each with the key of a service that it is about. */
const UNPLACED: readonly (readonly [RegExp, key: string, isCause?: (gap: Gap) => boolean])[] = [
  // A port may lack its address or published number, but not its last part.
  [/port|proto/i, 'ports', ({ rest }) => /(?:^|:)(?:\/\w+)?$/.test(rest)],
  [/invalid (?:empty volume )?spec|mount|undefined volume/, 'volumes'],
  [/neither an image/, 'image'],
]

export function explainComplaints(complaints: Complaints, findings: Remark[]): void {
  const { text, hasFailed, outline, environment, values, file } = complaints
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  if (lines.length === 0) return
  const mask = maskerOf(outline, environment)
  const shown = (said: string): string => mask(said).slice(0, MESSAGE_LENGTH_MAX)
  const locate = locatorOf(outline)
  const uses = firstByName(usesIn(outline).filter(({ form }) => form === 'plain'))
  const logged = lines.flatMap((line) => LOGGED.exec(line)?.[1]?.replaceAll('\\"', '"') ?? [])
  for (const said of new Set(logged)) {
    const name = /^The "(\w+)" variable is not set/.exec(said)?.[1]
    if (name !== undefined) {
      const use = uses.get(name)
      remarksOn(use ?? { file }, findings).warn(
        use?.isAccident === false
          ? advise(`${name} is not set, and stays empty`, remedyForUnset(name))
          : advise('a $ begins a variable that is not set, and stays empty', 'write $$ for a $'),
      )
    } else if (!said.includes('`version` is obsolete')) {
      remarksOn(spotOf(said, outline, locate) ?? { file }, findings).warn(shown(said))
    }
  }
  if (!hasFailed) return
  // Use only the first error line, because later lines quote values.
  const said = lines.find((line) => !LOGGED.test(line) && !line.endsWith(':')) ?? 'Compose fails'
  const [, envFile, line] = /^failed to (?:read|load) (.*?): line (\d+):/.exec(said) ?? []
  if (envFile !== undefined) {
    remarksOn({ file: envFile, line: Number(line) }, findings).refuse(
      said.includes('unterminated') ? 'a quote is still open here' : 'this is not NAME=VALUE',
    )
    return
  }
  const message = said
    .replace(/^validating .*?: |^\* |: invalid compose project$|\.$/g, '')
    .replace(/(Invalid template|unterminated quoted value|unexpected character).*/i, '$1')
  const remedy = REMEDIES.find(([pattern]) => pattern.test(said))?.[1]
  const spot = spotOf(message, outline, locate)
  const gap = gapBehind(message, spot, gapsIn(outline, { ...environment, ...values }))
  const missing = /(?:env|label) file (.*?) not found/.exec(said)?.[1]
  const refusal =
    (missing && complaints.explainMissing?.(shown(missing))) ?? advise(shown(message), remedy)
  remarksOn(gap?.entry ?? spot ?? { file }, findings).refuse(gap ? blaming(gap, refusal) : refusal)
}

/** Finds the empty variable that caused an error. */
function gapBehind(said: string, spot: Spot | undefined, gaps: readonly Gap[]): Gap | undefined {
  if (/required variable|invalid interpolation|Additional property/.test(said)) return undefined
  const [, key, isCause = lacksPart] = UNPLACED.find(([pattern]) => pattern.test(said)) ?? []
  return (
    gaps.find(({ entry }) => entry === spot) ??
    gaps.find((gap) => gap.entry.path[2] === key && isCause(gap))
  )
}

function spotOf(said: string, outline: Outline, locate: Locate): Spot | undefined {
  const variable = /required variable (\w+)/.exec(said)?.[1]
  if (variable) return usesIn(outline).find((use) => use.name === variable && use.form === 'needed')
  const key = /Additional property (\S+)/.exec(said)?.slice(1) ?? []
  const dotted = /\b(?:services|volumes|networks|secrets|configs)[.[][^\s:']+/.exec(said)?.[0]
  const path = [...(dotted?.split(/[.[\]]+/).filter(Boolean) ?? []), ...key]
  if (path.length > 0) return locate(path)
  const service = /service "([^"]+)"/.exec(said)?.slice(1) ?? []
  const hint = /(?:undefined \w+|env file|:) ["']?([^\s"']+?)["':]*(?: |$)/.exec(said)?.[1]
  return hint || service.length > 0 ? locate(['services', ...service], hint) : undefined
}
