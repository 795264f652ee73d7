import { realpath, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ENGINE_PORT, hostArchitecture } from '@mycelium/images'
import { advise } from '@mycelium/interface/errors'
import { createSystemClock } from '@mycelium/interface/system'
import { withSiteName } from '../core/https/plan-site.ts'
import { isForLan } from '../core/model/lan-ports.ts'
import type { ComposeModel, OpenContent, ProjectSource } from '../core/model/project-source.ts'
import {
  blaming,
  type Gap,
  gapsIn,
  lacksPart,
  openPortWarning,
} from '../core/read/empty-variables.ts'
import { adaptModel } from '../core/read/adapt-model.ts'
import { fixPorts } from '../core/read/fix-ports.ts'
import { checkModel } from '../core/read/check-model.ts'
import { deliverMadeFiles } from '../core/read/made-files.ts'
import { movePaths, outsideMessage } from '../core/model/move-paths.ts'
import {
  type Remark,
  inReadingOrder,
  locatorOf,
  type RemarksAt,
  remarksOn,
} from '../core/model/outline.ts'
import { withVariables } from '../core/model/placeholders.ts'
import { remarkOnProfiles } from '../core/read/profiles.ts'
import { type FilledTemplate, fillTemplate } from '../core/read/template.ts'
import { projectNameOf } from '../core/model/project-name.ts'
import { tidyModel } from '../core/read/tidy-model.ts'
import { settingsIn, usesIn } from '../core/model/variables.ts'
import { ProjectRefusedError } from '../errors.ts'
import { WaitNotice } from '../wait-notice.ts'
import { withImports, withTemplateFiles } from './added-files.ts'
import { collectFiles } from './collect-files.ts'
import { createContents } from './contents.ts'
import { findImages } from './find-images.ts'
import { findShares } from './find-shares.ts'
import { findSite, remarkOnUpdateOrder } from './find-site.ts'
import { findGivenPasswords } from './given-passwords.ts'
import { heedSignal } from './heed-signal.ts'
import { originalsOf } from './originals.ts'
import { collectPasted, notPastedMessage, PASTED_FOLDER, type StageInit } from './pasted.ts'
import { placePaths } from './place-paths.ts'
import { reasonOf } from './project-folder.ts'
import type { ReadProjectInit } from './read-init.ts'
import { type ConfigInit, Stage } from './stage.ts'
import { stageProject } from './stage-files.ts'
import { readStoreTemplate } from './store-template.ts'

export interface ReadProject {
  readonly source: ProjectSource
  /** Warnings, sorted by file and line. */
  readonly findings: readonly Remark[]
  readonly open: OpenContent
}

/**
 * Reads a project as Compose interprets it, with the permissions of this process. No file that the
 * project refers to is read if it lies outside the project directory.
 *
 * Rejects with `ERR_COMPOSE_PROJECT_REFUSED` if something in the project cannot work.
 */
export async function readProject(init: ReadProjectInit): Promise<ReadProject> {
  const found = await stat(init.path).catch((error: unknown) => {
    throw new ProjectRefusedError([
      { file: init.path, severity: 'refusal', message: reasonOf(error) },
    ])
  })
  const folder = await realpath(found.isDirectory() ? init.path : dirname(init.path))
  return await readIn(folder, init, found.isDirectory())
}

/** Like {@link readProject}, but sees no file, variable or credentials of this machine. */
export async function readPastedProject(
  init: Required<Pick<StageInit, 'name' | 'inline' | 'pasted' | 'findShares' | 'findRegistries'>> &
    Pick<StageInit, 'https' | 'findHttps'>,
): Promise<ReadProject> {
  return await readIn(PASTED_FOLDER, { ...init, path: PASTED_FOLDER }, true)
}

async function readIn(folder: string, init: StageInit, isFolder: boolean): Promise<ReadProject> {
  const { pasted } = init
  await using stage = await Stage.open(folder, init)
  const clock = createSystemClock()
  using notice = new WaitNotice(clock, init.onProgress ?? (() => {}))
  notice.waitFor('Compose to read the project')
  const { files: merged, text } = await stageProject(stage, init, isFolder)
  const { outline, findings } = stage
  const { dialect, variables } = await readStoreTemplate(stage, { text, isInline: !!init.inline })
  await heedSignal(init.signal)
  const template = fillTemplate({ outline, variables }, stage.environment, findings)
  await heedSignal(init.signal)
  const gaps = gapsIn(outline, { ...stage.environment, ...template.values })
  const at = remarksIn(stage, gaps)
  const config = { additions: dialect.additions ?? {}, files: merged, name: init.name }
  const plain = await configure(stage, { ...config, values: template.values })
  const site = await findSite(plain, { dialect, outline, at }, init)
  // These addresses depend on the project's name, which only Compose knows.
  const addresses = dialect.settleAddresses?.(site) ?? {}
  const values = { ...template.values, ...addresses }
  const read =
    Object.keys(addresses).length > 0 ? await configure(stage, { ...config, values }) : plain
  const name = String(read['name'])
  const mayGuess = init.mayGuessPorts ?? true
  const { model, added } = adaptModel(read, { dialect, outline, mayGuess, site, at })
  remarkOnUpdateOrder(model, site, at)
  remarkOnProfiles(stage, model, init.profiles ?? [])
  remarkOnChoices(stage, model, { gaps, at })
  await heedSignal(init.signal)
  checkModel(model, hostArchitecture(), at)
  const { model: published, ports } = fixPorts(model, { enginePort: ENGINE_PORT, added }, at)
  const project = { name, folder, model: published, at }
  const { model: mounted, ...shares } = await findShares(project, init)
  const placed = await placePaths(mounted, { stage, dialect, values, at })
  const explain = pasted ? notPastedMessage : outsideMessage
  const { model: inGuest, named } = movePaths(placed, (path) => stage.inside(path), at, explain)
  const { model: moved, uploads } = deliverMadeFiles(inGuest, placed.madeFiles, at)
  await heedSignal(init.signal)
  const environment = await secretValuesOf(stage, model, template, at)
  const given = await findGivenPasswords(stage, model, template)
  // Remove the copies now: they contain secrets, and hashing a large directory takes minutes.
  await stage.removeCopies()
  const contents = createContents(init.signal)
  const collection = { stage, contents, notice, clock }
  const own = pasted
    ? collectPasted(pasted, named, contents)
    : await collectFiles(collection, named)
  const files = withTemplateFiles(collection, own, { dialect, uploads, named })
  const hostDirectories = await withImports(collection, placed.directories, init.imports ?? [])
  const served = site ? withSiteName(moved, site, ports.some(isForLan)) : moved
  const images = await findImages({ stage, model: served, named, contents, at, notice }, init)
  const used = variablesLeftIn(moved)
  const passwords = template.passwords.filter(({ name }) => used.has(name))
  const outsidePasswords = template.outsidePasswords.filter((one) => used.has(one))
  const secrets = { passwords, outsidePasswords, ...given }
  const source = { name, environment, ...secrets, ports, files, hostDirectories, ...images }
  const originals = originalsOf(stage, { ...init, name, files: merged, text })
  return {
    source: { ...source, ...shares, originals, ...(site && { https: site }) },
    findings: inReadingOrder(findings),
    open: contents.open,
  }
}

/** Has Compose read the project, under a name that is also valid for its VM. */
async function configure(stage: Stage, init: ConfigInit): Promise<ComposeModel> {
  const run = async (name: string | undefined): Promise<ComposeModel> =>
    tidyModel(JSON.parse(withVariables(await stage.config({ ...init, name }))) as ComposeModel)
  const first = await run(init.name)
  const name = projectNameOf(String(first['name']))
  // Run Compose again if the name changed, because volumes and networks are named after it.
  return name === first['name'] ? first : await run(name)
}

function remarksIn(stage: Stage, gaps: readonly Gap[]): RemarksAt {
  const { outline, findings, firstFile: file } = stage
  const locate = locatorOf(outline)
  const gapOf = new Map(gaps.map((gap) => [gap.entry, gap]))
  // Locate lazily, since most paths never get a finding.
  return (path, hint) => ({
    warn: (message) => remarksOn(locate(path, hint) ?? { file }, findings).warn(message),
    refuse(message) {
      const entry = locate(path, hint)
      const isItem = (gap: Gap): boolean => gap.entry.path.slice(0, -1).join() === path.join()
      const gap =
        (entry && gapOf.get(entry)) ??
        (hint === '' ? gaps.find((one) => lacksPart(one) && isItem(one)) : undefined)
      remarksOn(gap?.entry ?? entry ?? { file }, findings).refuse(
        gap ? blaming(gap, message) : message,
      )
    },
  })
}

function variablesLeftIn(model: ComposeModel): Set<string | undefined> {
  const uses = JSON.stringify(model).matchAll(/\$\{(\w+)\}|"environment":"(\w+)"/g)
  return new Set([...uses].map(([, inText, ofSecret]) => inText ?? ofSecret))
}

/** Warns where the same files would give another result in another shell or with other options. */
function remarkOnChoices(
  { outline, environment, findings, confined }: Stage,
  { services }: ComposeModel,
  { gaps, at }: { readonly gaps: readonly Gap[]; readonly at: RemarksAt },
): void {
  for (const gap of gaps) {
    const warning = openPortWarning(gap)
    if (warning && Object.hasOwn(services, gap.entry.path[1] ?? ''))
      remarksOn(gap.entry, findings).warn(warning)
  }
  if (Object.keys(services).length === 0) at(['services']).refuse('there is no service to run')
  if (confined) return
  const uses = [
    ...usesIn(outline),
    ...settingsIn(outline).filter(({ value }) => value === undefined),
  ]
  for (const name of Object.keys(environment).filter((one) => one !== 'PWD')) {
    const use = uses.find((one) => one.name === name)
    if (use) remarksOn(use, findings).warn(`${name} is taken from your shell`)
  }
}

async function secretValuesOf(
  stage: Stage,
  model: ComposeModel,
  { passwords, values }: FilledTemplate,
  at: RemarksAt,
): Promise<Record<string, string>> {
  const found: Record<string, string> = {}
  for (const kind of ['secrets', 'configs'] as const) {
    for (const [key, { environment: name }] of Object.entries(model[kind] ?? {})) {
      if (name === undefined || passwords.some((one) => one.name === name)) continue
      const value = await stage.evaluate(`\${${name}-}`, { values })
      if (value === '' || value !== withVariables(value)) {
        at([kind, key, 'environment']).refuse(
          advise(`${name} has no value of its own`, 'set it in .env'),
        )
      }
      found[name] = value
    }
  }
  return found
}
