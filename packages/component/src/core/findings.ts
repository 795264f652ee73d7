/** The one shape in which a component says that something is wrong. */
import { type Advised, advisedOf, toDo, withoutRemedy } from '@mycelium/interface/errors'

/**
 * `critical`: something does not work. `warning`: something has failed or is at risk. `advice`:
 * nothing is broken, so it changes no verdict and causes no alert.
 */
export type Severity = 'critical' | 'warning' | 'advice'

/** A text with placeholders such as `{name}`. A long one is a list, which is joined by spaces. */
type Template = string | readonly string[]

/** One kind of finding. */
export interface FindingKind {
  /**
   * `machine`: it is about the machine that reports it, and all members show it after that node's
   * name. `network`: each node finds it by itself. Advice is never sent to other members.
   */
  readonly scope: 'machine' | 'network'
  readonly severity: Severity
  /**
   * What is wrong, without a capital letter or a full stop. Here and in `fix`, `{this node}` and
   * `{this machine}` stand for those words in `status`, and for the node's name in the verdict.
   */
  readonly message: Template
  /**
   * What the first line of the verdict says.
   * @default the template of `message` up to its first colon or semicolon
   */
  readonly headline?: Template
  /** What to do. If the value of `{why}` has the field `remedy`, that replaces it. */
  readonly fix: Template
  /** The placeholder that tells findings of this kind apart, so that each has its own alert. */
  readonly subject?: string
  /**
   * How long it must be reported without a break before it shows.
   * @default 0
   */
  readonly delayMs?: number
  /**
   * The codes of its possible causes. It does not show while this node shows one of them. A kind of
   * the verdict does show, and is covered by the alert of its cause.
   */
  readonly dependsOn?: readonly string[]
  /**
   * The code in `status` and in alerts, if several kinds share one.
   * @default its key
   */
  readonly code?: string
}

/**
 * How the verdict, alerts and the history say a finding. The texts may have the placeholders
 * `{this node}` and `{this machine}`. A fault has only a headline, since it follows a node's name.
 */
export interface Wording {
  readonly headline: string
  readonly message?: string
  readonly fix?: string
}

/** Something that is wrong now. */
export interface Finding {
  /** The code of its kind. */
  readonly name: string
  readonly message: string
  readonly fix: string
  readonly subject?: string
  readonly kind: FindingKind
  readonly wording?: Wording
}

/** A finding as `status` has it. */
export interface StatusWarning {
  readonly name: string
  readonly message: string
  readonly fix: string
  /** The member that reports this fault of its own machine. */
  readonly node?: string | undefined
  readonly subject?: string | undefined
  readonly isAdvice?: boolean | undefined
  readonly isCritical?: boolean | undefined
  /** Without it, as from an earlier release, the message is shown as it is. `status` omits it. */
  readonly wording?: Wording | undefined
}

type PlaceholdersOf<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Exclude<Name, 'this node' | 'this machine'> | PlaceholdersOf<Rest>
  : Text extends readonly (infer Part)[]
    ? PlaceholdersOf<Part>
    : never

type NamesOf<Kind extends FindingKind> =
  | PlaceholdersOf<Kind['message'] | Kind['fix'] | Kind['headline']>
  | (Kind extends { readonly subject: infer Name extends string } ? Name : never)

/** For each kind, the function that makes a finding from the values of its placeholders. */
export type Findings<Kinds extends Readonly<Record<string, FindingKind>>> = {
  readonly [Key in keyof Kinds]: { readonly kind: Kinds[Key] } & ((
    ...values: [NamesOf<Kinds[Key]>] extends [never] ? [] : [values: Values<NamesOf<Kinds[Key]>>]
  ) => Finding)
}

type Values<Names extends string> = {
  readonly [Name in Names]: string | number | ('why' extends Name ? Advised : never)
} & {
  /**
   * Whether the verdict may capitalize the message. The case of a name must stay.
   * @default true, unless its template starts with a placeholder
   */
  readonly startsWithWord?: boolean
}

type AnyValues = Readonly<Record<string, string | number | boolean | Advised>>

/** Declares kinds of findings by their codes. The compiler checks the values of each report. */
export function defineFindings<const Kinds extends Readonly<Record<string, FindingKind>>>(
  kinds: Kinds,
): Findings<Kinds> {
  const makers = Object.entries(kinds).map(([key, kind]) => {
    const make = (values: AnyValues = {}): Finding => createFinding(kind.code ?? key, kind, values)
    return [key, Object.assign(make, { kind })]
  })
  // SAFETY: each key has its function, which reads only the placeholders of its kind.
  return Object.fromEntries(makers) as Findings<Kinds>
}

/**
 * Separates a text into its cause and the remedy with which it may end.
 *
 * @deprecated Foreign text can forge that remedy. Use the field `remedy`, and `withoutRemedy`.
 */
export function splitRemedy(text: string): [cause: string, remedy?: string] {
  const separator = `. ${toDo('', '')}`
  const at = text.indexOf(separator)
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + separator.length)]
}

function createFinding(name: string, kind: FindingKind, values: AnyValues): Finding {
  const textOf = (key: string): string => withoutRemedy(advisedOf(values[key]))
  const fill = (template: Template): string =>
    joined(template)
      .replaceAll(/\{(\w+)\}/g, (_, key: string) => textOf(key))
      .trimEnd()
  const subject = kind.subject === undefined ? {} : { subject: textOf(kind.subject) }
  const { remedy: fix = fill(kind.fix) } = advisedOf(values['why'])
  const template = joined(kind.message)
  const message = fill(template)
  const headline = fill(kind.headline ?? template.replace(/[:;] .*/, ''))
  const { startsWithWord = !template.startsWith('{') } = values
  const opened = (text: string): string =>
    startsWithWord ? text.charAt(0).toUpperCase() + text.slice(1) : text
  const local = (text: string): string => text.replaceAll(/\{(this \w+)\}/g, '$1')
  const wording = isFault({ kind })
    ? { headline: local(headline) }
    : { headline: opened(headline), message: opened(message), fix }
  return { name, message: local(message), fix: local(fix), ...subject, kind, wording }
}

function joined(template: Template): string {
  return [template].flat().join(' ')
}

/** Returns true if all members are told of a finding. */
export function isFault({ kind }: Pick<Finding, 'kind'>): boolean {
  return kind.scope === 'machine' && kind.severity !== 'advice'
}
