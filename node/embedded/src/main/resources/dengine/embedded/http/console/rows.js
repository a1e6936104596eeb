// The rows of a service's table: in the order of their keys, or found through an index.

import {get} from './api.js';
import {decodeText, fromText} from './bytes.js';
import {card, error, fill, h, message, searchInput, table} from './dom.js';
import {count} from './format.js';
import {recovering} from './live.js';
import {go, pager} from './routes.js';
import {findService, json, notFound, serviceHeading} from './services.js';

/** The states in which an index has all rows. */
const COMPLETE = ['READY', 'BUILT', 'FAILED'];

const COLUMNS = [['Key', row => json(row.key), '.name'], ['Row', row => json(row.value), '.text']];

/** The name of an index is `table.first+second`, and may end with `:option`. */
function describe({id, name}) {
  const [components, ...options] = name.slice(name.indexOf('.') + 1).split(':');
  const note = options.length > 0 ? ` (${options.join(', ')})` : '';
  return {id: String(id), components: components.split('+'), label: `By ${components}${note}`};
}

/** The route has `key`, or else `index` and `value0`, `value1` and so on. */
const read = route => get('rows',
  Object.entries(route).map(([name, bytes]) => [name, decodeText(bytes)]));

async function results(route) {
  const page = await read(route);
  return [
    page.keyNotFound && notFound('row', 'key', json(decodeText(route.key)), page.rows),
    page.caveat && h('p.bad', `Warning: ${page.caveat}.`),
    pager(count(page.rows.length, 'row'), 'rows', {...route, from: route.from ?? ''}, page.next),
    table(COLUMNS, page.rows, route.index ? 'No rows match.' : 'No rows.'),
  ];
}

function lookupForm(route, indexes) {
  const input = (name, label) => searchInput(name, label, decodeText(route[name]));
  const inputs = h('div.inputs');
  const showInputs = () => {
    const index = indexes.find(({id}) => id === choice.value);
    fill(inputs, index ? index.components.map((name, i) => input(`value${i}`, name))
      : input('key', 'Key'));
  };
  const choice = h('select', {'name': 'index', 'aria-label': 'Find by', 'onchange': showInputs},
    h('option', {value: ''}, 'By key'),
    indexes.map(index => h('option', {value: index.id}, index.label)));
  choice.selectedIndex = 1 + indexes.findIndex(({id}) => id === route.index);
  showInputs();

  const problem = error('');
  const onsubmit = event => {
    event.preventDefault();
    const typed = [...new FormData(form)].map(([name, text]) => [name, fromText(text)]);
    const wanted = {service: route.service, table: route.table, ...Object.fromEntries(typed)};
    // Trying it first keeps the rows and the focus if the input is wrong.
    read(wanted).then(() => form.isConnected && go('rows', wanted),
      failure => fill(problem, message(failure.message)));
  };
  const form = h('form.bar', {role: 'search', onsubmit},
    indexes.length > 0 && choice, inputs, h('button', 'Find'));
  return [form, problem];
}

export async function rowsView(route) {
  const [service, name] = [decodeText(route.service), decodeText(route.table)];
  const indexes = (await findService(service)).indexes
    .filter(index => index.table === name && COMPLETE.includes(index.state)).map(describe);
  return [
    serviceHeading(service, name),
    card('', lookupForm(route, indexes), await recovering(() => results(route))),
  ];
}
