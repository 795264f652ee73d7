/** Placeholders stand for values that only the guest knows, while Compose reads a project. */
import { HOST_VARIABLE } from './project-source.ts'

export const markOf = (name: string): string => `mycelium-made-${name}-end`

/** The placeholder for the project's address. */
export const HOST_MARK: string = markOf(HOST_VARIABLE)

/** Turns the placeholders in Compose's output back into variables. */
export function withVariables(text: string): string {
  return text.replaceAll(/mycelium-made-(\w+)-end/g, (_, name: string) => `\${${name}}`)
}

/** Returns the project's address with a port, as it appears in a URL of plain HTTP. */
export function authorityOf(port: number): string {
  return port === 80 ? HOST_MARK : `${HOST_MARK}:${port}`
}
