/** The input of the command line, with its history, completions and syntax hint. */
import { type KeyboardEvent, type ReactNode, useId, useState } from 'react';
import type { CommandDescription } from '../../api/replies.js';
import { commandLines } from '../../data/command-words.js';
import { addsText, commandOf, completionsOf } from '../../data/completion.js';
import { addToHistory, historyLines } from './transcript.js';

const MAX_ROWS = 8;

interface CommandInputProps {
  readonly prompt: string;
  readonly commands: readonly CommandDescription[];
  readonly onRun: (lines: readonly string[]) => void;
}

interface Editing {
  readonly line: string;
  readonly showsCompletions?: boolean;
  /** The completion that was chosen with the arrow keys. */
  readonly active?: number;
  /** While the history is browsed: the steps back, and the line that was being typed. */
  readonly recalled?: { readonly steps: number; readonly draft: string };
}

export function CommandInput({ prompt, commands, onRun }: CommandInputProps): ReactNode {
  const [{ line, showsCompletions, active, recalled }, setEditing] = useState<Editing>({ line: '' });
  const id = useId();
  const rows = line.split('\n').length;
  const completions = showsCompletions && rows === 1 ? completionsOf(line, commands) : [];
  const chosen = completions.at(active ?? 0);
  const highlighted = active === undefined && chosen?.isOption ? undefined : chosen;

  /** A positive step goes up: to an earlier completion, or to an older line. */
  const move = (step: number): void => {
    const count = completions.length;
    const next = highlighted ? (active ?? 0) - step : Math.min(0, -step);
    if (count > 0) return setEditing({ line, showsCompletions, active: (next + count) % count });
    const history = historyLines();
    const steps = Math.max(0, Math.min(history.length, (recalled?.steps ?? 0) + step));
    const draft = recalled?.draft ?? line;
    setEditing({ line: steps === 0 ? draft : history[history.length - steps], recalled: { steps, draft } });
  };
  const enter = (): void => {
    if (highlighted && addsText(highlighted, line)) return setEditing({ line: highlighted.line });
    setEditing({ line: '' });
    const lines = commandLines(line);
    for (const each of lines) addToHistory(each);
    onRun(lines);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const actions: Partial<Record<string, () => void>> = {
      Enter: event.shiftKey ? undefined : enter,
      ...((rows === 1 || recalled) && { ArrowUp: () => move(1), ArrowDown: () => move(-1) }),
      Escape: () => setEditing({ line }),
      // Without a completion, Tab moves the focus as usual.
      Tab: chosen === undefined || event.shiftKey ? undefined : () => setEditing({ line: chosen.line }),
    };
    const action = actions[event.key];
    if (action === undefined || event.nativeEvent.isComposing) return;
    event.preventDefault();
    action();
  };

  return (
    <div className="command-input">
      {chosen !== undefined && (
        <div id={`${id}-list`} role="listbox" aria-label="Completions">
          {completions.map((each, index) => (
            <div
              key={each.label}
              id={`${id}-${index}`}
              role="option"
              aria-selected={each === highlighted}
              onMouseDown={(event) => {
                event.preventDefault();
                setEditing({ line: each.line });
              }}
            >
              <code>{each.label}</code> <span className="muted">{each.detail}</span>
            </div>
          ))}
        </div>
      )}
      <label>
        <code className="prompt">{prompt}</code>
        <textarea
          rows={Math.min(rows, MAX_ROWS)}
          enterKeyHint="send"
          role="combobox"
          aria-label="Command"
          aria-autocomplete="list"
          aria-expanded={chosen !== undefined}
          aria-controls={`${id}-list`}
          aria-activedescendant={highlighted && `${id}-${active ?? 0}`}
          aria-describedby={`${id}-hint`}
          value={line}
          onChange={(event) => setEditing({ line: event.target.value, showsCompletions: true })}
          onKeyDown={onKeyDown}
          onBlur={() => setEditing({ line, recalled })}
          autoCapitalize="off"
          autoComplete="off"
          autoFocus
          spellCheck={false}
        />
      </label>
      <div id={`${id}-hint`} role="note" className="hint">
        {rows > 1 ? (
          <p className="muted">Enter runs each line as one command.</p>
        ) : (
          <Hint command={commandOf(line, commands)} />
        )}
      </div>
    </div>
  );
}

function Hint({ command }: { readonly command: CommandDescription | undefined }): ReactNode {
  if (command === undefined)
    return (
      <p className="muted">
        Enter takes a highlighted completion or runs the line, Tab completes it, and ↑ and ↓ recall earlier lines.
      </p>
    );
  return (
    <>
      <code>{command.syntax}</code>
      <p className="row muted">
        {command.summary}
        {!command.allowed && <span className="badge bad">not allowed for your user</span>}
        {command.needs_connection && <span className="badge bad">needs a Redis client</span>}
        {command.dangerous && !command.needs_connection && <span className="badge warning">asks first</span>}
      </p>
    </>
  );
}
