/** Decides which value each password of a project gets at a deploy. See ADR 0060. */
import { PasswordMissingError } from '../../errors.ts'
import {
  type AppliedModel,
  type ModelText,
  replaceVariables,
  resolvedTextsOf,
  textsOf,
  valueIn,
} from '../model/applied-model.ts'
import type { ComposeModel, ProjectSource, WantedPassword } from '../model/project-source.ts'
import { isPasswordName } from '../model/secret-names.ts'
import { literal } from '../model/variables.ts'

type Texts = Readonly<Record<string, string>>

/** What the guest knows from earlier deploys. */
export interface PasswordHistory {
  readonly passwords: Texts
  /**
   * The names of the passwords that were not generated. Absent if only generated ones were
   * recorded.
   */
  readonly givenNames?: readonly string[] | undefined
  /** The last model that was applied before given passwords were recorded. */
  readonly unrecorded?: AppliedModel | undefined
  /** The current model, or undefined before the first deploy. */
  readonly applied: AppliedModel | undefined
}

export interface SettledPasswords {
  /** The source with the kept passwords filled in, as if they had been given again. */
  readonly source: ProjectSource
  /** All passwords except those still to be generated. */
  readonly passwords: Texts
  readonly givenNames: readonly string[]
  readonly unrecorded: AppliedModel | undefined
  readonly toGenerate: readonly WantedPassword[]
  /** Human-readable lines, which have names but no values. */
  readonly changes: readonly string[]
  readonly kept: readonly string[]
}

const STAYS_LOCKED = 'data that the old one protects still needs the old one'
const KEEPS = 'keeps the value that the project has'
const STAYS_EMPTY = 'stays empty, as it has been in this project'

/**
 * Decides the passwords of a deploy.
 * @throws {PasswordMissingError} if one is not set and its earlier value cannot be kept
 */
export function settlePasswords(source: ProjectSource, history: PasswordHistory): SettledPasswords {
  const { givenPasswords: given = {}, unsetPasswords = [], outsidePasswords = [] } = source
  const { passwords: known, givenNames = [] } = history
  const lost = unsetPasswords.filter((name) => givenNames.includes(name) && known[name] !== '')
  if (lost.length > 0) throw new PasswordMissingError(lost, 'an earlier deploy gave a value')
  const running = new RunningValues(history.applied, source.model)
  const dropped = unsetPasswords.filter((name) => known[name] && running.usesVariable(name))
  if (dropped.length > 0)
    throw new PasswordMissingError(dropped, 'an earlier deploy generated a value')
  const former = new RunningValues(history.unrecorded, source.model)
  const kept: Record<string, string> = {}
  const toGenerate: WantedPassword[] = []
  const empty: Record<string, string> = {}
  const open = [...source.passwords, ...outsidePasswords.map((name) => ({ name }))]
  for (const wanted of open) {
    const { name } = wanted
    const value = earlierValueOf(name, running, history) ?? earlierValueOf(name, former, history)
    if (value) {
      if (value !== known[name] || givenNames.includes(name)) kept[name] = value
    } else if (!('form' in wanted)) empty[name] = ''
    else if (value === undefined) toGenerate.push(wanted)
    else if (wanted.mayStayEmpty) kept[name] = ''
    else throw new PasswordMissingError([name], 'the project has an empty value')
  }
  const changed = Object.entries(given).filter(([name, value]) => {
    if (known[name] === value) return false
    const { values } = running.find(name, value)
    return values.length > 0 ? values.some((one) => one !== value) : name in known
  })
  const settled = withValues(source, { ...kept, ...empty })
  const passwords = { ...known, ...kept, ...given }
  const next = { model: settled.model, environment: { ...passwords, ...settled.environment } }
  const settings = running.changedSettings(
    next,
    changed.map(([, value]) => value),
  )
  return {
    source: settled,
    passwords,
    givenNames: [...new Set([...givenNames, ...Object.keys({ ...kept, ...given })])],
    unrecorded: history.givenNames ? history.unrecorded : history.applied,
    toGenerate,
    changes: [
      ...toGenerate.map(({ name }) => `password ${name}: generated, and kept in the guest`),
      ...changed.map(([name]) => `password ${name}: changed; ${STAYS_LOCKED}`),
      ...settings.map((setting) => `password ${setting}; ${STAYS_LOCKED}`),
    ],
    kept: Object.keys(kept).map(
      (name) => `password ${name}: not set here, so it ${kept[name] ? KEEPS : STAYS_EMPTY}`,
    ),
  }
}

/**
 * Finds a password's earlier value. The services' actual value wins over the record, which an older
 * release does not update.
 *
 * @returns undefined if the project never had the variable
 */
function earlierValueOf(
  name: string,
  running: RunningValues,
  { passwords, givenNames }: PasswordHistory,
): string | undefined {
  const recorded = passwords[name]
  const { values, isUnclear, ofRemoved } = running.find(name)
  let found = values.length > 0 ? values : ofRemoved
  if (recorded !== undefined) {
    if (values.includes(recorded) && !givenNames?.includes(name)) return recorded
    // A known variable does not inherit the value of another variable that it replaces.
    found = values.filter((one) => one === recorded || !Object.values(passwords).includes(one))
  }
  if (found.length > 1) throw new PasswordMissingError([name], 'the services have different values')
  const value = found[0] ?? recorded
  if (value === undefined && isUnclear && givenNames === undefined)
    throw new PasswordMissingError([name], 'an earlier deploy may have given a value')
  return value
}

/** Writes values into the source as `readProject` would, so that no service is replaced. */
function withValues(source: ProjectSource, values: Texts): ProjectSource {
  const valueOf = (name: string): string | undefined => values[name] && literal(values[name])
  const model = JSON.parse(JSON.stringify(source.model), (_, value: unknown) =>
    typeof value === 'string' ? replaceVariables(value, valueOf) : value,
  ) as ComposeModel
  const all = { ...values, ...source.environment }
  const ofResources = [model.secrets, model.configs]
    .flatMap((resources = {}) => Object.values(resources))
    .flatMap(({ environment: name = '' }) => (name in all ? [[name, all[name]!] as const] : []))
  const environment = { ...Object.fromEntries(ofResources), ...source.environment }
  return { ...source, model, environment }
}

interface FoundValues {
  /** The distinct values that were found. */
  readonly values: readonly string[]
  /** The values in services that this deploy removes, in case a service is renamed. */
  readonly ofRemoved: readonly string[]
  /** True if a string that uses the variable has changed too much to recover the value. */
  readonly isUnclear: boolean
}

const keyOf = (path: readonly string[]): string => JSON.stringify(path)

/** Compares the model that is applied with the one that is to be applied. */
class RunningValues {
  readonly #before: readonly ModelText[]
  readonly #byPath: ReadonlyMap<string, string>
  readonly #model: ComposeModel
  readonly #texts: readonly ModelText[]
  readonly #removedServices: readonly string[]
  readonly #variables = new Set<string>()

  constructor(applied: AppliedModel | undefined, model: ComposeModel) {
    this.#before = applied ? resolvedTextsOf(applied) : []
    this.#byPath = new Map(this.#before.map(({ path, text }) => [keyOf(path), text]))
    for (const { text } of applied ? textsOf(applied.model) : [])
      replaceVariables(text, (name) => void this.#variables.add(name))
    this.#model = model
    this.#texts = textsOf(model)
    this.#removedServices = Object.keys(applied?.model.services ?? {}).filter(
      (service) => !Object.hasOwn(model.services, service),
    )
  }

  /** True if the applied model has this variable, as it does for a generated password. */
  usesVariable(name: string): boolean {
    return this.#variables.has(name)
  }

  /**
   * Finds the earlier values at the positions where a variable is used now.
   *
   * @param given - the variable's value, if the model already has it substituted
   */
  find(name: string, given?: string): FoundValues {
    const use = `\${${name}}`
    const own: (string | undefined)[] = []
    const ofRemoved: (string | undefined)[] = []
    for (const { path, text } of this.#texts) {
      const template = given ? text.split(literal(given)).join(use) : text
      if (replaceVariables(template, (one) => (one === name ? '' : undefined)) === template)
        continue
      const valuesAt = (other: readonly string[]): (string | undefined)[] => {
        const before = this.#byPath.get(keyOf(other))
        return before === undefined ? [] : [valueIn(name, { template, text: before })]
      }
      own.push(...valuesAt(path))
      for (const service of this.#removedServices)
        ofRemoved.push(...valuesAt(path.with(1, service)))
    }
    const distinct = (values: readonly (string | undefined)[]): string[] =>
      [...new Set(values)].filter((value) => value !== undefined)
    const isUnclear = own.includes(undefined)
    return { values: distinct(own), ofRemoved: distinct(ofRemoved), isUnclear }
  }

  /**
   * Lists the changed passwords in service environments, such as from an `env_file` or a default.
   *
   * @param reported - new values whose variables have been reported already
   */
  changedSettings(next: AppliedModel, reported: readonly string[]): string[] {
    const after = new Map(resolvedTextsOf(next).map(({ path, text }) => [keyOf(path), text]))
    return this.#before.flatMap(({ path, text }) => {
      const [section, service = '', part, name = ''] = path
      const isSetting = section === 'services' && part === 'environment'
      if (!isSetting || !isPasswordName(name) || !Object.hasOwn(this.#model.services, service))
        return []
      const now = after.get(keyOf(path))
      if (text === '' || now === text || (now !== undefined && reported.includes(now))) return []
      return `${name} of ${service}: ${now === undefined ? 'removed' : 'changed'}`
    })
  }
}
