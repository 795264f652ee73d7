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
  /** What is wrong, without a capital letter or a full stop. */
  readonly message: Template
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

/** Something that is wrong now. */
export interface Finding {
  /** The code of its kind. */
  readonly name: string
  readonly message: string
  readonly fix: string
  readonly subject?: string
  readonly kind: FindingKind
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
}

type PlaceholdersOf<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | PlaceholdersOf<Rest>
  : Text extends readonly (infer Part)[]
    ? PlaceholdersOf<Part>
    : never

type NamesOf<Kind extends FindingKind> =
  | PlaceholdersOf<Kind['message'] | Kind['fix']>
  | (Kind extends { readonly subject: infer Name extends string } ? Name : never)

/** For each kind, the function that makes a finding from the values of its placeholders. */
export type Findings<Kinds extends Readonly<Record<string, FindingKind>>> = {
  readonly [Key in keyof Kinds]: { readonly kind: Kinds[Key] } & ((
    ...values: [NamesOf<Kinds[Key]>] extends [never] ? [] : [values: Values<NamesOf<Kinds[Key]>>]
  ) => Finding)
}

type Values<Names extends string> = {
  readonly [Name in Names]: string | number | ('why' extends Name ? Advised : never)
}

type AnyValues = Readonly<Record<string, string | number | Advised>>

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
    [template]
      .flat()
      .join(' ')
      .replaceAll(/\{(\w+)\}/g, (_, key: string) => textOf(key))
      .trimEnd()
  const subject = kind.subject === undefined ? {} : { subject: textOf(kind.subject) }
  const { remedy: fix = fill(kind.fix) } = advisedOf(values['why'])
  return { name, message: fill(kind.message), fix, ...subject, kind }
}
