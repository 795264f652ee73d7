/**
 * Drills, demo and doctor, as a component of a node.
 *
 * @packageDocumentation
 */
export { drillsComponent } from './component.ts'
