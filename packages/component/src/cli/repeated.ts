/** An option parser that collects the values of a repeatable option. */
export function repeated(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value]
}
