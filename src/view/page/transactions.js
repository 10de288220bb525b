// The transactions of a development network. Other nodes show none, and answer null. What others wrote stays text.
const TRANSACTIONS_POLL = 500; // milliseconds between questions
let transactions = [];
let chosenTransaction = null;      // null: the newest one

const placeOf = (transaction) => `${transaction.block}.${transaction.transaction} ${transaction.id}`;
const callOf = (transaction) => transaction.chaincode ? `${transaction.chaincode} ${transaction.function ?? ''}` : 'configuration';

function showTransactions() {
  const shown = transactions.find((each) => placeOf(each) === chosenTransaction) ?? transactions[0];
  document.getElementById('transactions').replaceChildren(...transactions.map((transaction) => {
    const button = make('button', {type: 'button', textContent: callOf(transaction)});
    button.setAttribute('aria-pressed', String(transaction === shown));
    const row = make('tr', {className: transaction.valid ? '' : 'invalid'},
      make('td', {className: 'number', textContent: formatCount(transaction.block)}),
      make('td', {}, button),
      make('td', {className: 'wide', textContent: transaction.creator.replace(/@.* /, ' ')}),
      make('td', {textContent: transaction.valid ? 'valid' : transaction.codeName}));
    row.addEventListener('click', () => {
      chosenTransaction = placeOf(transaction);
      showTransactions();
      document.querySelector('#transactions [aria-pressed="true"]').focus({preventScroll: true});
    });
    return row;
  }));
  showIfNew('transaction', shown && placeOf(shown), (list) => list.replaceChildren(...(shown ? detailsOf(shown) : [])));
}

function detailsOf(transaction) {
  const text = (line, className = '') => make('dd', {className, textContent: line});
  const key = (row) => make('dd', {className: row.stale ? 'invalid' : ''},
    make('span', {className: 'more', textContent: `${row.place} `}), make('code', {textContent: row.key}), ` ${row.text}`);
  const parts = [
    ['Outcome', transaction.valid ? [text('valid')] : [text(transaction.codeName, 'invalid'), ...transaction.reasons.map((line) => text(line))]],
    ['Call', [text(`${callOf(transaction)}${transaction.chaincode ? `(${transaction.arguments.join(', ')})` : ''}`)]],
    ['Submitted by', transaction.creator ? [text(`${transaction.creator}, ${new Date(transaction.time).toLocaleTimeString('en-GB')}`)] : []],
    ['Endorsed by', transaction.endorsers.map((name) => text(name))],
    ['Read', transaction.reads.map(key)],
    [transaction.valid ? 'Written' : 'Not written', transaction.writes.map(key)],
    ['Event', transaction.event ? [text(transaction.event)] : []],
    ['Left out', transaction.leftOut ? [text(`${formatCount(transaction.leftOut)} more rows`)] : []],
    ['Id', transaction.id ? [text(transaction.id, 'more')] : []],
  ];
  return parts.flatMap(([name, rows]) => rows.length === 0 ? [] : [make('dt', {textContent: name}), ...rows]);
}

async function watchTransactions() {
  for (let cursor = ''; ;) {
    let pause = POLL;
    try {
      const response = await fetch(`transactions.json?since=${encodeURIComponent(cursor)}`, {signal: AbortSignal.timeout(8000), cache: 'no-store'});
      const answer = response.ok ? await response.json() : null;
      if (answer === null) return;
      document.getElementById('transactions-panel').hidden = false;
      cursor = answer.next;
      if (answer.transactions) {
        transactions = answer.transactions;
        showTransactions();
      }
      pause = TRANSACTIONS_POLL;
    } catch {
      // The status line tells that the node does not answer.
    }
    await new Promise((resolve) => { setTimeout(resolve, pause); });
  }
}
