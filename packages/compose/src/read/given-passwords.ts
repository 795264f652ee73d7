/** Finds the passwords that the caller has set or left out, so that the guest can remember them. */
import type { ComposeModel, ProjectSource } from '../core/model/project-source.ts'
import { entriesAt } from '../core/model/outline.ts'
import { markOf, withVariables } from '../core/model/placeholders.ts'
import { isPasswordName } from '../core/model/secret-names.ts'
import type { FilledTemplate } from '../core/read/template.ts'
import { assignmentsIn, settingsIn, usesIn } from '../core/model/variables.ts'
import type { Stage } from './stage.ts'

/** Separates the values that one Compose run evaluates. */
const SEPARATOR = '-mycelium-next-value-'

export async function findGivenPasswords(
  stage: Stage,
  model: ComposeModel,
  { values }: FilledTemplate,
): Promise<Required<Pick<ProjectSource, 'givenPasswords' | 'unsetPasswords'>>> {
  const set = new Set([
    ...assignmentsIn(stage.outline, '.env').map(([name]) => name),
    ...Object.keys(stage.environment),
  ])
  const names = passwordsUsedBy(stage, model).filter((name) => values[name] !== markOf(name))
  const given = names.filter((name) => set.has(name))
  const text = given.map((name) => `\${${name}-}`).join(SEPARATOR)
  const envFiles = [...stage.includedEnvFiles, ...stage.envFiles]
  const found = (await stage.evaluate(text, { values, envFiles })).split(SEPARATOR)
  const pairs = given
    .map((name, index) => [name, found[index] ?? ''] as const)
    // A value that is built from a generated one is not known here.
    .filter(([, value]) => value === withVariables(value))
  return {
    givenPasswords: Object.fromEntries(pairs),
    unsetPasswords: names.filter((name) => !set.has(name)),
  }
}

/** Returns the password variables that are used, ignoring services of inactive profiles. */
function passwordsUsedBy({ outline }: Stage, { services, secrets = {} }: ComposeModel): string[] {
  const off = new Set(
    entriesAt(outline, 'services.*.profiles')
      .map(({ path }) => path[1] ?? '')
      .filter((service) => !Object.hasOwn(services, service)),
  )
  const active = outline.filter(({ path }) => path[0] !== 'services' || !off.has(path[1] ?? ''))
  const used = [
    ...usesIn(active).filter(({ isAccident }) => !isAccident),
    ...settingsIn(active).filter(({ value }) => value === undefined),
  ].map(({ name }) => name)
  const ofSecrets = Object.values(secrets).flatMap(({ environment }) => environment ?? [])
  const names = new Set([...used.filter(isPasswordName), ...ofSecrets])
  return [...names].filter((name) => /^[A-Za-z_]\w*$/.test(name))
}
