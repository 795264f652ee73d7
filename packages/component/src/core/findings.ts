/** The one shape in which a component says that something is wrong. */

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
  /** What to do. If the value of `{why}` ends with ". To do: " and a remedy, that replaces it. */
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
    ...values: [NamesOf<Kinds[Key]>] extends [never]
      ? []
      : [values: Readonly<Record<NamesOf<Kinds[Key]>, string | number>>]
  ) => Finding)
}

type Values = Readonly<Record<string, string | number>>

const TO_DO = '. To do: '

/** Declares kinds of findings by their codes. The compiler checks the values of each report. */
export function defineFindings<const Kinds extends Readonly<Record<string, FindingKind>>>(
  kinds: Kinds,
): Findings<Kinds> {
  const makers = Object.entries(kinds).map(([key, kind]) => {
    const make = (values: Values = {}): Finding => createFinding(kind.code ?? key, kind, values)
    return [key, Object.assign(make, { kind })]
  })
  // SAFETY: each key has its function, which reads only the placeholders of its kind.
  return Object.fromEntries(makers) as Findings<Kinds>
}

/** Separates a text into its cause and the remedy with which it may end. */
export function splitRemedy(text: string): [cause: string, remedy?: string] {
  const at = text.indexOf(TO_DO)
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + TO_DO.length)]
}

function createFinding(name: string, kind: FindingKind, values: Values): Finding {
  const [why, remedy] = splitRemedy(String(values['why']))
  const fill = (template: Template): string =>
    [template]
      .flat()
      .join(' ')
      .replaceAll(/\{(\w+)\}/g, (_, key: string) => (key === 'why' ? why : String(values[key])))
      .trimEnd()
  const subject = kind.subject === undefined ? {} : { subject: String(values[kind.subject]) }
  return { name, message: fill(kind.message), fix: remedy ?? fill(kind.fix), ...subject, kind }
}
