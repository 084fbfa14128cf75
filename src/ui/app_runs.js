// Warns if the stable version of an app has not been seen to start, or if instances have exited with it.
import { rollBackApp } from './app_rollback.js';
import { button, div, h, notice } from './dom.js';
import { count, dateTime } from './format.js';
import { copyButton } from './instances.js';

/** @param {AppStatus} app @returns {Child[]} */
export function runsView(app) {
  const { Runs, Version, VersionID, Undo } = app;
  return [
    // The title makes fill() replace the button whenever the stable version changes.
    Runs && Runs.Exits > 0 && notice('warn', h('div', { class: 'runs', title: VersionID },
      h('p', {}, h('strong', {}, `${count(Runs.Exits, 'unexpected exit')} since version ${Version} became stable.`),
        Runs.LastExit && ` The last was at ${dateTime(Runs.LastExit)}.`),
      Runs.RollbackTo > 0 && button(`Roll back to version ${Runs.RollbackTo}`, () => rollBackApp(app, Runs.RollbackTo)))),
    Runs && Runs.Start === 'reloaded-only' && notice('warn', h('strong', {}, `No instance has started with version ${Version}.`),
      ' The instances have only reloaded it, so a new one may fail. Restart one instance to find out.'),
    Undo && notice('warn', div('counts', 'The last rollback restored only old secrets. To undo it:', copyButton(Undo))),
  ];
}
