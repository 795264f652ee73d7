/** A dialect is what an app store adds to Compose's format. See ADR 0072. */
import type { WantedRoute } from '../../https/route-option.ts'
import type { HttpsSite } from '../../model/site.ts'
import type { ComposeModel, ProjectFile, WantedPassword } from '../../model/project-source.ts'
import type { Outline, Remarks, Spot } from '../../model/outline.ts'
import { markOf } from '../../model/placeholders.ts'
import type { WebPort } from '../../model/web-ports.ts'

/** The longest password that a daemon generates. */
const LENGTH_MAX = 4_096
/** Limits what variables expand to in all, since each can double the one before it. */
const EXPANDED_LENGTH_MAX = 1_048_576
/** The longest value. Linux passes at most 128 KiB in one environment variable. */
const VALUE_LENGTH_MAX = 32_000

/** Reads a project as a template of one store. It returns undefined if the project is not one. */
export type ReadDialect = (template: Template) => Dialect | undefined

/** What a dialect can see of a project. Paths are relative to the project directory. */
export interface Template {
  readonly outline: Outline
  /** The name and the text of the first Compose file. */
  readonly file: string
  readonly text: string
  readonly variables: TemplateVariables
  /** Returns a file's text, or undefined if the project directory has no such file. */
  readonly readText: (path: string) => string | undefined
  /** Returns the names in a directory, or none if the project directory has no such directory. */
  readonly list: (path: string) => readonly string[]
  readonly on: (spot: Spot) => Remarks
}

/** What the store would do to a template when it installs it. */
export interface Dialect {
  /** An additional Compose file to merge. */
  readonly additions?: object
  /** Texts by their paths, for `env_file` to name. They are not uploaded. */
  readonly envFiles?: Readonly<Record<string, string>>
  readonly files?: readonly MadeFile[]
  /** A directory beside the project for `files`, and its path in the guest's project directory. */
  readonly sibling?: { readonly path: string; readonly inProject: string }
  /** The owner and mode that the store gives to the directories that it creates. */
  readonly newFolder?: Pick<ProjectFile, 'mode' | 'uid' | 'gid'>
  /** Returns the ports that the store's reverse proxy would route to. */
  readonly webPorts?: (model: ComposeModel) => readonly WebPort[]
  /** The routes that the template asks for. A `host` only tells their names apart. */
  readonly routes?: readonly WantedRoute[]
  /** Reports the addresses that variables get, and returns those that differ with this site. */
  readonly settleAddresses?: (site: HttpsSite | undefined) => Record<string, string>
  /** Changes the model after its web ports have been found. */
  readonly adapt?: (model: ComposeModel) => ComposeModel
  /** Changes the list of files to upload. */
  readonly install?: (files: readonly ProjectFile[]) => ProjectFile[]
}

/** A file that a template carries as text. A local file of the same path takes precedence. */
export interface MadeFile {
  /** The path, relative to the project directory. */
  readonly path: string
  /** The literal content, which may have placeholders. */
  readonly text: string
}

/** Collects the values that a dialect gives to variables. The user's values take precedence. */
export class TemplateVariables {
  readonly values: Map<string, string> = new Map()
  readonly passwords: WantedPassword[] = []
  /** True if a limit was reached, so that some values are incomplete. */
  isTooLarge = false
  readonly #given: ReadonlyMap<string, string>
  #expandedLength = 0

  constructor(given: ReadonlyMap<string, string>) {
    this.#given = given
  }

  get(name: string): string | undefined {
    return this.#given.get(name) ?? this.values.get(name)
  }

  set(values: Readonly<Record<string, string>>): void {
    for (const [name, value] of Object.entries(values)) {
      this.isTooLarge ||= value.length > VALUE_LENGTH_MAX
      if (!this.#given.has(name)) this.values.set(name, value)
    }
  }

  /** Counts a text that replaces a variable. Returns it, or nothing once there are too many. */
  counted(value: string): string {
    this.#expandedLength += value.length
    this.isTooLarge ||= this.#expandedLength > EXPANDED_LENGTH_MAX
    return this.isTooLarge ? '' : value
  }

  /** Has the guest generate a variable that is not set, and returns its value or placeholder. */
  generate({ name, form, length }: WantedPassword): string {
    const known = this.get(name)
    if (known !== undefined) return known
    this.passwords.push({
      name,
      form,
      length: Math.min(Math.max(1, Math.ceil(length)), LENGTH_MAX),
    })
    this.values.set(name, markOf(name))
    return markOf(name)
  }

  /** Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and `${NAME:?}`. Unset names are empty. */
  expand(text: string): string {
    return text.replaceAll(
      /\$(?:\{([A-Za-z_]\w*)(?::?(?:-([^{}]*)|\?[^{}]*))?\}|([A-Za-z_]\w*))/g,
      (_, braced?: string, fallback?: string, bare?: string) =>
        this.counted(this.get(braced ?? bare ?? '') || (fallback ?? '')),
    )
  }
}

/** Returns the files that `NAME.template` files in a directory stand for. */
export function renderTemplates(
  { list, readText }: Template,
  folder: string,
  render: (text: string) => string,
): MadeFile[] {
  return list(folder)
    .filter((name) => name.endsWith('.template'))
    .flatMap((name) => {
      const text = readText(`${folder}/${name}`)
      const path = `${folder}/${name.slice(0, -'.template'.length)}`
      return text === undefined ? [] : { path, text: render(text) }
    })
}
