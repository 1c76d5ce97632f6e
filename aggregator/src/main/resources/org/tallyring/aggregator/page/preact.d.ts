// The part of Preact that the web UI uses. The server provides preact.js from its WebJar.

export interface VNode {
  readonly type: unknown;
}

/** Strings become text nodes, never markup. Booleans, null and undefined are skipped. */
export type Child = VNode | string | number | boolean | null | undefined | Child[];

export function h(type: string | typeof Component<object, object>, attributes?: object, ...children: Child[]): VNode;

export function render(content: Child, parent: Element): void;

export class Component<Props, State> {
  props: Props;
  state: State;
  setState(changes: Partial<State>): void;
}
