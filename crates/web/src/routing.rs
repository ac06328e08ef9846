//! Lets one list of handlers give both an API's router and its OpenAPI description.
//!
//! A server must never use the described form of its list, or the program would contain megabytes of code that builds schemas. It serves
//! the document in tests/golden instead, which a test compares with the described form.

use axum::handler::Handler;
use utoipa::openapi::path::Operation;
use utoipa_axum::PathItemExt;
use utoipa_axum::router::UtoipaMethodRouter;

#[doc(hidden)]
pub use pastey::paste;

/// Like `utoipa_axum::routes!`, for a function that has the parameter `const IS_DESCRIBED: bool`. If that is false, the description has
/// only the handlers' paths and methods.
#[macro_export]
macro_rules! routes {
    ($($($part:ident)::+),+) => {
        if IS_DESCRIBED {
            utoipa_axum::routes!($($($part)::+),+)
        } else {
            let routes = Default::default();
            $(let routes = $crate::routing::add_handler(routes, $($part)::+, $crate::routes!(@attribute [] $($part)+));)+
            routes
        }
    };
    // The value that `#[utoipa::path]` defines beside a handler.
    (@attribute [$($module:ident)*] $handler:ident) => {
        $crate::routing::paste!($($module::)* [<__path_ $handler>])
    };
    (@attribute [$($module:ident)*] $next:ident $($rest:ident)+) => {
        $crate::routes!(@attribute [$($module)* $next] $($rest)+)
    };
}

/// Adds a handler under the path and the methods of its attribute, without describing it.
pub fn add_handler<P: utoipa::Path, T: 'static, S: Clone + Send + Sync + 'static>(
    (schemas, mut paths, mut router): UtoipaMethodRouter<S>,
    handler: impl Handler<T, S>,
    _attribute: P,
) -> UtoipaMethodRouter<S> {
    for method in P::methods() {
        router = router.on(method.to_method_filter(), handler.clone());
    }
    paths.add_path_operation(P::path(), P::methods(), Operation::new());
    (schemas, paths, router)
}
