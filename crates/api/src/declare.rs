//! Lets a server and its clients share one definition of a type, although each needs a Rust type of its own.
//!
//! A server's public types have constructors that take its internal state, and Rust allows these only in the crate that defines the type.
//! They also have `&'static str` fields, into which a client can't deserialize. A type with neither is an ordinary item of this crate.

/// Defines types for clients, which also get the given derive. Exports the macro `$name`, which defines the same types in a server.
///
/// The aliases in [`crate::fields`] have a different meaning on each side. The server must import all other names that the types use.
macro_rules! declare {
    ($name:ident, $derive:meta; $($item:item)*) => {
        $(#[$derive] $item)*

        #[doc(hidden)]
        #[macro_export]
        macro_rules! $name {
            () => {
                #[allow(unused_imports, reason = "not every type uses an alias")]
                use $crate::fields::server::*;

                $($item)*
            };
        }
    };
}
