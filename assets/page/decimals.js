// Lets a number field take a decimal comma in every language. An English browser would drop it, and read "2,80" as 280.

addEventListener("beforeinput", event => {
  const { target, data } = event;
  if (!(target instanceof HTMLInputElement && target.type === "number" && data?.includes(","))) return;
  event.preventDefault();
  // A number field has no other way to insert text at the cursor.
  document.execCommand("insertText", false, data.replaceAll(",", "."));
});
