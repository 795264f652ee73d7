/** Turns Compose's standard error into findings, and adds the line numbers that it omits. */
import { type Finding, locate, type Outline, remarksOn, type Spot } from './outline.ts'
import { usesIn, withoutSecrets } from './variables.ts'

export interface Complaints {
  /** The error output, with paths relative to the project directory. */
  readonly text: string
  readonly hasFailed: boolean
  readonly outline: Outline
  readonly environment: Readonly<Record<string, string>>
  /** The file to report if no more precise location is known. */
  readonly file: string
}

const LOGGED = /^time="[^"]*" level=\w+ msg="(.*)"$/
const MESSAGE_LENGTH_MAX = 400
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/required variable/, 'set it in .env'],
  [/invalid interpolation/, 'write $$ for a $'],
  [/undefined (?:volume|network|secret|config)/, 'declare it at the top level of the file'],
  [/project name/, 'give --name'],
  [/"app_proxy" has neither/, "it stands for Umbrel's proxy: remove it, and give the app ports"],
  [/property content/, 'save the content as the file that source names'],
  [/Additional property/, 'check its spelling and its indentation'],
  [/env file .* not found/, 'create it; projects often have an example beside it'],
]

export function explainComplaints(complaints: Complaints, findings: Finding[]): void {
  const { text, hasFailed, outline, environment, file } = complaints
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  const shown = (said: string): string =>
    withoutSecrets(said, outline, environment).slice(0, MESSAGE_LENGTH_MAX)
  const uses = usesIn(outline)
  const logged = lines.flatMap((line) => LOGGED.exec(line)?.[1]?.replaceAll('\\"', '"') ?? [])
  for (const said of new Set(logged)) {
    const name = /^The "(\w+)" variable is not set/.exec(said)?.[1]
    if (name !== undefined) {
      const use = uses.find((one) => one.name === name && one.form === 'plain')
      remarksOn(use ?? { file }, findings).warn(
        use?.isAccident === false
          ? `${name} is not set, and stays empty. To do: set it in .env`
          : 'a $ begins a variable that is not set, and stays empty. To do: write $$ for a $',
      )
    } else if (!said.includes('`version` is obsolete')) {
      remarksOn(spotOf(said, outline) ?? { file }, findings).warn(shown(said))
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
  remarksOn(spotOf(message, outline) ?? { file }, findings).refuse(
    `${shown(message)}${remedy ? `. To do: ${remedy}` : ''}`,
  )
}

function spotOf(said: string, outline: Outline): Spot | undefined {
  const variable = /required variable (\w+)/.exec(said)?.[1]
  if (variable) return usesIn(outline).find((use) => use.name === variable && use.form === 'needed')
  const key = /Additional property (\S+)/.exec(said)?.slice(1) ?? []
  const dotted = /\b(?:services|volumes|networks|secrets|configs)[.[][^\s:']+/.exec(said)?.[0]
  const path = [...(dotted?.split(/[.[\]]+/).filter(Boolean) ?? []), ...key]
  if (path.length > 0) return locate(outline, path)
  const service = /service "([^"]+)"/.exec(said)?.slice(1) ?? []
  const hint = /(?:undefined \w+|env file|:) ["']?([^\s"']+?)["':]*(?: |$)/.exec(said)?.[1]
  return hint || service.length > 0 ? locate(outline, ['services', ...service], hint) : undefined
}
