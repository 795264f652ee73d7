/** Fills in what files leave to the installer: passwords and the project's address. */
import { advise } from '@mycelium/interface/errors'
import { HOST_VARIABLE, type WantedPassword } from '../model/project-source.ts'
import type { TemplateVariables } from './dialects/dialect.ts'
import { type Remark, type Outline, remarksOn } from '../model/outline.ts'
import { SecretOwners } from './own-secrets.ts'
import { HOST_MARK, markOf } from '../model/placeholders.ts'
import {
  GENERATED,
  isGeneratedByName,
  isPasswordName,
  remedyForUnset,
} from '../model/secret-names.ts'
import { assignmentsIn, settingsIn, usesIn } from '../model/variables.ts'

export interface FilledTemplate {
  /** Variables for Compose. Values that only the guest knows are placeholders. */
  readonly values: Readonly<Record<string, string>>
  readonly passwords: readonly WantedPassword[]
  /** As in `ProjectSource`. */
  readonly outsidePasswords: readonly string[]
}

/** The variables that app stores set, and that also have a meaning in an ordinary file. */
const PLACES = new Map([
  ...[HOST_VARIABLE, 'APP_DOMAIN', 'DEVICE_DOMAIN_NAME', 'DEVICE_HOSTNAME'].map(
    (name) => [name, HOST_MARK] as const,
  ),
  ['APP_DATA_DIR', './'],
])

/**
 * Assigns values to the variables that are not set.
 * @param variables - what the dialect of a store's template has assigned
 */
export function fillTemplate(
  { outline, variables }: { readonly outline: Outline; readonly variables: TemplateVariables },
  environment: Readonly<Record<string, string>>,
  findings: Remark[],
): FilledTemplate {
  // If a container already gets a value under this name, a second value would lock it out.
  const elsewhere = [
    ...assignmentsIn(outline, 'env_file'),
    ...settingsIn(outline).map(({ name, value = '' }) => [name, value] as const),
  ].filter(([name, value]) => value !== '' && !/\$\{|^\$/.test(value) && isPasswordName(name))
  const given = new Map([
    ...elsewhere,
    ...assignmentsIn(outline, '.env'),
    ...Object.entries(environment),
    ...variables.values,
  ])
  const declared = settingsIn(outline).filter(({ value }) => !value || value.startsWith('/'))
  const uses = [
    ...usesIn(outline).filter(({ isAccident }) => !isAccident),
    ...declared
      .filter(({ name }) => GENERATED.test(name))
      .map((one) => ({ ...one, form: 'plain' })),
  ]
  const values = new Map(variables.values)
  const passwords = [...variables.passwords]
  const outsidePasswords: string[] = []
  const owners = new SecretOwners(outline, given)
  // A placeholder would count as a value where the variable has a default or is required.
  const isTested = new Set(uses.flatMap(({ name, form }) => (form === 'plain' ? [] : name)))
  const judged = new Set<string>()
  for (const use of uses) {
    const { name, form } = use
    const isOpen = !given.has(name) || (given.get(name) === '' && form === 'needed')
    if (!isOpen || judged.has(name) || (form === 'default' && name !== HOST_VARIABLE)) continue
    const place = PLACES.get(name)
    const password = owners.passwordFor(name)
    judged.add(name)
    if (place !== undefined) {
      values.set(name, place)
      const shown = place.replace(HOST_MARK, "<the project's address>")
      if (name !== HOST_VARIABLE)
        remarksOn(use, findings).warn(`${name} is not set, and becomes ${shown}`)
    } else if (password) {
      values.set(name, markOf(name))
      passwords.push(password)
    } else if (isGeneratedByName(name) && !isTested.has(name)) {
      values.set(name, markOf(name))
      outsidePasswords.push(name)
      remarksOn(use, findings).warn(
        advise(
          `${name} is not set, and stays empty unless the project has a value`,
          remedyForUnset(name),
        ),
      )
    }
  }
  return { values: Object.fromEntries(values), passwords, outsidePasswords }
}
